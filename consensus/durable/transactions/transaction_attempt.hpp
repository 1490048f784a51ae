// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>
#include <memory>

#include "attempt_permit.hpp"
#include "bulwark/consensus/transaction.hpp"
#include "one_phase_commit.hpp"

namespace bulwark::detail {

inline constexpr duration attempt_timeout_max = std::chrono::seconds{10};
inline constexpr duration name_retention_min = std::chrono::seconds{20};

/// Returns an empty string if the timeout is valid.
[[nodiscard]] std::string check_attempt_timeout(const transaction_options& options);

/// Runs one attempt of a transaction in the caller's actor: check the name, acquire, run the body, and commit
/// in one phase or in two. The attempt may stop at any point without blocking anyone for long.
class transaction_attempt : public std::enable_shared_from_this<transaction_attempt> {
 public:
  /// Throws std::logic_error if the application is set up wrongly, and otherwise std::invalid_argument.
  explicit transaction_attempt(std::shared_ptr<const transaction_plan> plan);

  /// The outcome of the callback's error is `refused` if it is final, `unknown` if this attempt may have
  /// committed, and otherwise `not_done`.
  void start(const asking& context, bool is_retry, later<packed>::taker callback);

  /// Returns whether a node died while it was running one of the attempt's calls.
  [[nodiscard]] bool has_lost_node() const { return has_lost_node_; }

  // These three implement the class transaction.
  [[nodiscard]] caf::expected<caf::message> begin_call(const caf::actor& key, caf::message content);
  void end_call(const caf::error& error);
  void add_to_outbox(const std::function<consensus::keys::outgoing(caf::actor_system&)>& make_entry);

 private:
  static constexpr std::size_t lock_batch_max = 128;

  using decision = consensus::arbitration::decision;

  struct participant {
    caf::actor handle;
    std::uint32_t calls = 0;
    bool may_be_locked = false;
  };
  /// All transactions acquire their keys in the order of this map, so they cannot deadlock.
  using participant_map = std::map<key_address, participant>;

  /// Sets `writer_` and `group_` if the keys and the name are in one group.
  void choose_protocol();
  void look_up_name();
  /// Calls `proceed` unless the name is decided.
  void open_at_arbiter(std::function<void()> proceed);
  void lock_keys();
  void acquire(participant_map::iterator next);
  /// Asks the next keys at once, without waiting for any of them, and keeps those before the first busy one.
  void acquire_free_keys(participant_map::iterator first);
  /// Reports how long the step that has just succeeded took.
  void end_step(consensus::attempt_limit::step kind);
  void run_body();
  void finish_body(caf::expected<packed> result);
  [[nodiscard]] caf::error check_result(const packed& answer) const;
  void decide(const caf::expected<packed>& outcome);
  void try_one_phase();
  void prepare();
  void propose();
  void accept(const decision& decided);
  /// Ends an attempt that has certainly not committed.
  void abort(const caf::error& cause);
  void release_keys();
  void finish(caf::expected<packed> result);
  void fail_body(const std::string& reason);

  const std::shared_ptr<const transaction_plan> plan_;
  participant_map participants_;
  std::uint64_t keys_hash_ = 0;
  caf::actor arbiter_;
  caf::actor writer_;
  std::uint32_t group_ = 0;
  decision proposal_;
  consensus::keys::attempt_id id_;
  asking context_;          ///< This has the deadline of the whole transaction.
  asking attempt_context_;  ///< This has the deadline of the attempt.
  later<packed>::taker callback_;
  std::optional<attempt_permit> permit_;
  instant step_began_{};
  std::vector<consensus::keys::outgoing> outbox_;
  std::size_t calls_in_flight_ = 0;
  caf::error first_error_;
  std::size_t lock_batch_size_ = lock_batch_max;
  bool is_retry_ = false;
  bool has_offers_ = false;
  bool is_in_body_ = false;
  bool has_lost_node_ = false;
};

}  // namespace bulwark::detail
