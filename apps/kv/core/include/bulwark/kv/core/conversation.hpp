// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bulwark/consensus/core/messages.hpp"
#include "bulwark/kv/core/batch.hpp"
#include "bulwark/kv/core/inbox.hpp"
#include "bulwark/kv/core/request_parser.hpp"
#include "bulwark/kv/core/server_view.hpp"
#include "bulwark/kv/core/subscription_order.hpp"
#include "bulwark/kv/core/transaction.hpp"

namespace bulwark::kv {

/// Bounds of one conversation.
struct conversation_limits {
  request_limits requests{.skipped_bytes_max = 512u << 20};
  batch_limits batches;
  transaction_limits transactions;
  std::size_t key_bytes_max = 1u << 16;
  std::size_t batch_commands_max = 512;        ///< commands in one request to the replicated machine
  std::size_t batch_bytes_max = 512u << 10;    ///< their size, unless one command is larger; at most 16 MiB
  std::size_t output_bytes_step = 256u << 10;  ///< output after which `advance` returns for it to be sent
};

/// What is said on one client connection: bytes in, replies in the order of the commands out, requests to the
/// replicated machine in between. All commands at hand travel in one request; while it is under way, further
/// input waits.
///
/// ```
///             received(bytes)                 answered / status_known
///   waiting ------------------> advance() <---------------------------- awaiting
///      ^                          |  |  \________ need::submit, need::status ^
///      |______ need::input _______|  |
///                                    '--- finished() : send the output, then close
/// ```
/// Of a pipeline, all that is executed is its beginning: once the service refuses a command, or does not know
/// what became of it, it refuses all that the client sent without knowing that. Clients that send a whole
/// pipeline again when its first reply is such a refusal thus execute nothing twice. What was sent in
/// ignorance shows by a pause: the replies since the refusal are held back, and who lacks replies and sends
/// nothing for `pause_needed()` waits for them.
///
/// Owner:  one session; not thread-safe. Performs nothing: the session sends `take_output()` and brings the
/// answers. Bounds: the session feeds at most what it is willing to hold; `buffered()` tells how much is held
class conversation {
 public:
  /// What `advance` stopped for.
  enum class need {
    input,   ///< nothing more to do until bytes, or the awaited answer, come in
    submit,  ///< `take_submit()` wants to be sent, and `answered` called with its outcome
    status,  ///< `status_known` wants to be called
    more,    ///< enough output gathered: send it, and advance again
  };

  struct submission {
    consensus::request_kind kind;
    std::string payload;
    std::chrono::milliseconds at_most{};  ///< of a stale read
  };

  /// `server` must outlive the conversation.
  conversation(const conversation_limits& limits, client_record client, server_view& server);
  ~conversation() { end_blocking(); }

  /// The conversation closes `opened` once the subscriptions at the start of the data have begun.
  void received(std::string_view data, subscription_gate::ticket opened = {}) {
    parser_.feed(data);
    order_.received(data.size(), opened);
  }

  /// The client sends no more: what it sent is still answered.
  void input_ended() { input_ended_ = true; }

  /// The node is about to stop: what comes is still answered, and the conversation is finished between two
  /// pipelines, outside of transactions.
  void drain() { draining_ = true; }

  /// How long the client must have sent nothing for `paused` to be called; nothing if there is no need.
  [[nodiscard]] std::optional<std::chrono::milliseconds> pause_needed() const;

  /// The pipeline is over, so far as one can tell. Ignored if that is not awaited.
  void paused();

  /// A pause is not waited for any longer: the conversation is finished as soon as all that came is answered.
  void end_without_pause() { ends_soon_ = true; }

  /// Whether it refuses the rest of a pipeline.
  [[nodiscard]] bool refuses() const { return refusal_.has_value(); }

  need advance();
  submission take_submit();

  /// The outcome of the submission, `unknown` if its answer is lost; `age` is that of a stale read. Ignored
  /// if none is awaited.
  void answered(consensus::outcome result, std::string_view reply, std::chrono::milliseconds age = {});

  /// How long a login or a reply has to wait until `turn_came` is called; nothing if none begins to wait now.
  [[nodiscard]] std::optional<duration> take_wait() { return std::exchange(wait_, std::nullopt); }
  void turn_came();

  /// Whether a blocking command is under way. `advance` must then be called even if the client reads nothing,
  /// because other clients may be waiting behind it.
  [[nodiscard]] bool is_blocked() const { return blocked_.has_value(); }
  /// How long after its first attempt `blocking_timed_out` wants to be called, or zero for never. Nothing if
  /// no command begins to wait now.
  [[nodiscard]] std::optional<duration> take_blocking_timeout() {
    return std::exchange(blocking_timeout_, std::nullopt);
  }
  /// Ignored if no command waits.
  void blocking_timed_out();

  /// For a client that has subscribed: tells it if another node leads than before, and finishes if it waits
  /// for messages at a node without a quorum. To be called five times a second.
  void leader_known(const replica_view& status);

  /// Whether `heard` wants to be called with all that this node applies from now on.
  [[nodiscard]] bool listens() const { return inbox_.is_open(); }
  void heard(published_messages messages);
  /// Returns whether the subscriptions may have changed since the last call.
  [[nodiscard]] bool take_subscription_change() { return std::exchange(has_subscription_change_, false); }

  /// nullopt if the replica did not answer. Ignored if not awaited.
  void status_known(std::optional<replica_view> status);

  [[nodiscard]] bool awaits_answer() const { return awaiting_ == awaiting::answer; }
  [[nodiscard]] bool awaits_status() const { return awaiting_ == awaiting::status; }
  /// Whether the awaited answer is that of a write.
  [[nodiscard]] bool awaits_write() const {
    return awaits_answer() && kind_ == consensus::request_kind::write;
  }

  /// RESP for the client. Empty if there is none, or if it is held back until the client pauses.
  std::string take_output();

  /// The client quit, broke the protocol, or ended and got its answers: close once the output is sent.
  [[nodiscard]] bool finished() const { return finished_; }

  [[nodiscard]] std::size_t buffered() const { return parser_.buffered(); }
  [[nodiscard]] const client_record& client() const { return client_; }

 private:
  enum class awaiting { nothing, answer, status, turn };
  enum class login_step { none, has_turn, is_asked, is_decided };

  /// What the rest of a pipeline gets.
  struct refusal {
    std::string_view text;
    std::size_t commands = 0;  ///< refused so far
  };

  struct blocked_command {
    command_id id{};
    std::vector<std::string> arguments{};  ///< As the log has them.
    std::size_t held_bytes = 0;            ///< They count as client buffers.
    bool has_waited = false;
    blocked_clients::signal next = blocked_clients::signal::retry;
  };

  /// The reply to SYNC, while it is under way.
  struct dump_progress {
    std::string mark;
    std::uint64_t given = 0;  ///< bytes of the file
  };

  need process_input();
  need carry_out(const command_spec* spec, arguments_view arguments);
  std::string fault_of(const command_spec* spec, arguments_view arguments) const;
  void add_session(std::string_view client, std::string_view number, arguments_view inner);
  bool add_to_batch(const command_spec& spec, arguments_view arguments);
  bool add_stale(arguments_view arguments);
  void add_alone(const command_spec& spec, arguments_view arguments);
  [[nodiscard]] bool fits_into_batch(arguments_view arguments, batch_version needed) const;
  void begin_batch(consensus::request_kind kind, std::chrono::milliseconds at_most, batch_version needed);
  [[nodiscard]] batch_version version_with(batch_version needed) const;
  [[nodiscard]] batch_header header(batch_version needed) const;
  [[nodiscard]] bool goes_on_by_log(std::string_view answer, std::chrono::milliseconds age);
  void say(std::string_view neutral);
  need answer_locally(const command_spec* spec, arguments_view arguments);
  need stop_or_submit(need otherwise);
  void refuse_the_rest(consensus::outcome why);
  void reply_refusal();
  void reply_error(std::string_view text);
  void reply_status(std::string_view text);
  bool keys_fit(const command_spec& spec, arguments_view arguments) const;
  void render_answers(std::string_view answer, std::chrono::milliseconds age);
  bool render_answer(std::string_view& answers, std::chrono::milliseconds age);

  // conversation_access.cpp
  void follow_settings();
  void note_selection(std::string_view database);
  [[nodiscard]] std::optional<denial> denial_of(const command_spec& spec, arguments_view words) const;
  [[nodiscard]] std::string objection_to(const command_spec& spec, arguments_view words) const;
  void note_if_denied(const command_spec* spec, arguments_view words, std::string_view fault);
  need log_in(std::string_view name, std::string_view password);
  void login_answered(consensus::outcome result, std::string_view answer);
  void take_settings(std::string_view saved);
  void hold_until_applied();
  void count_error(std::string_view neutral);

  // conversation_blocking.cpp
  need begin_blocking(const command_spec& spec, arguments_view words);
  [[nodiscard]] static bool may_block(const command_spec& spec, arguments_view words);
  need go_on_blocking();
  need submit_blocked_command(blocking_mode mode);
  bool stays_blocked(consensus::outcome result, std::string_view answer);
  void end_blocking();

  // conversation_resending.cpp
  void prepare_for_resending(std::string& payload);
  bool resends(consensus::outcome& result, std::string_view answer);
  void back_off();

  // conversation_channels.cpp
  need begin_listening();
  void messages_counted(consensus::outcome result, std::string_view answer);
  void follow_subscriptions(arguments_view changed = {});
  void say_messages();
  bool render_receptions(std::string_view& answers);
  void show_to_monitors(const command_spec& spec, arguments_view words);
  void say_shown();

  // conversation_dump.cpp
  need begin_dump();
  need go_on_dumping();
  void piece_answered(consensus::outcome result, std::string_view answer);

  // conversation_pauses.cpp
  [[nodiscard]] bool holds_back() const;
  [[nodiscard]] bool ends_at_pause() const { return draining_ && transaction_.empty(); }
  [[nodiscard]] std::size_t ready_output() const;

  // conversation_transactions.cpp
  [[nodiscard]] bool concerns_transaction(const command_spec* spec) const;
  need go_on_in_transaction(const command_spec* spec, arguments_view arguments);
  void refuse_in_transaction(const command_spec* spec, std::string_view fault);
  void begin_transaction();
  void discard_transaction();
  void queue(const command_spec* spec, arguments_view arguments);
  void submit_transaction(arguments_view session);
  need watch(arguments_view keys);
  void watch_at(arguments_view pairs);
  void follow_queued_selection(consensus::outcome result, std::string_view answer);
  void revisions_answered(consensus::outcome result, std::string_view reply);

  const conversation_limits& limits_;
  client_record client_;
  server_view& server_;
  request_parser parser_;
  std::string output_;
  std::size_t last_reply_ = 0;  // where it begins in output_
  awaiting awaiting_ = awaiting::nothing;
  std::optional<batch_writer> batch_;  // being gathered
  std::size_t batch_count_ = 0;        // commands of the submission that lack an answer
  bool batch_returns_values_ = false;
  bool numbered_ = false;    // there is a command of a session in it
  bool repeatable_ = false;  // the submission is one command of a session, and nothing else
  bool in_doubt_ = false;    // the submission was made before, and may have been executed
  consensus::request_kind kind_ = consensus::request_kind::read;
  std::chrono::milliseconds at_most_{};  // of a batch of stale reads
  std::string kept_;     // the submission, if its replies may come in parts, or if it may be repeated
  std::string resumed_;  // what is left of it
  transaction transaction_;
  std::vector<std::string> watching_;                    // keys whose revisions are awaited
  batch_version version_ = batch_version::plain;         // the batch, or the submission
  bool is_alone_ = false;                                // it concerns the settings
  bool by_log_ = false;                                  // it only reads, and is submitted as a write
  batch_version queued_version_ = batch_version::plain;  // the transaction
  std::shared_ptr<const store_settings> settings_;  // the later of the node's and of what an answer has told
  login_step login_step_ = login_step::none;
  std::string login_name_;
  std::optional<std::string> login_;
  std::optional<duration> wait_;
  std::string held_;  // the reply to a change of the settings, which this node has yet to apply
  int turns_held_ = 0;
  std::optional<resp_address> master_;  // as a client that has subscribed knows it
  inbox inbox_;
  subscription_order order_{server_, client_.id};
  bool has_subscription_change_ = false;
  bool asks_for_messages_ = false;               // the submission
  std::optional<std::uint64_t> listens_behind_;  // its result, which pipelined subscriptions share
  std::uint64_t listens_by_ = 0;  // the revision of the settings that were seen to allow its subscriptions
  int looks_without_quorum_ = 0;
  /// For each PUBLISH its place in the batch and its subscribers. Once submitted, both run from the end.
  std::vector<std::pair<std::size_t, std::size_t>> receptions_;
  std::optional<dump_progress> dump_;
  std::optional<blocked_command> blocked_;
  bool is_short_of_memory_ = false;  ///< This does not change while a command is examined.
  std::optional<duration> blocking_timeout_;
  batch_identity identity_;  // of the latest typed write
  int resends_left_ = 0;
  std::optional<std::uint8_t> queued_database_;     // by the last SELECT in the transaction
  std::optional<std::uint8_t> submitted_database_;  // the same, once EXEC is in the batch
  bool status_asked_ = false;
  std::optional<replica_view> status_;
  bool input_ended_ = false;
  std::optional<refusal> refusal_;
  bool draining_ = false;
  bool ends_soon_ = false;
  bool finished_ = false;
};

}  // namespace bulwark::kv
