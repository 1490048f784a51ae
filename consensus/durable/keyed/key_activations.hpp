// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <caf/allowed_unsafe_message_type.hpp>
#include <deque>
#include <functional>
#include <limits>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "bulwark/actors/core/admission_control.hpp"
#include "bulwark/actors/relay.hpp"
#include "bulwark/actors/request_context.hpp"
#include "bulwark/consensus/core/key_lock.hpp"
#include "bulwark/consensus/core/outbox_crashes.hpp"
#include "bulwark/consensus/core/outbox_sender.hpp"
#include "bulwark/consensus/keyed_service.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "key_status.hpp"
#include "pending_request.hpp"
#include "state_versions.hpp"

namespace bulwark::consensus::keys {

/// Returns a keyed actor's reply to that actor, which then sends a turn_report.
struct turn_over {
  caf::message answer;
};
/// Reports the reply and the new state of a keyed actor to its host.
struct turn_report {
  std::string key;
  caf::message answer;
  packed state;
  std::vector<alarm> alarms;  ///< The reminders that the actor has changed. A due time of 0 cancels one.
  bool is_erased = false;     ///< The actor called erase() before it made those changes.
  std::vector<outgoing> outbox{};
  std::optional<std::pair<std::string, std::int64_t>> label_and_retention{};
};

/// Makes the host run a function in a turn of its own.
struct host_task {
  std::function<void()> run;
};
/// Notifies the host that the actor of a key has exited.
struct key_ended {
  std::string key;
  caf::actor_id actor;
  caf::error reason;
};

/// Manages the active keys of a node: their actors, queued messages and unsaved changes.
///
///     loading --> turn --> (reply held until saved) --> turn ... --> idle --> stopping --> removed
///
/// Owner:      One host owns this object, and uses it only within its own handlers.
/// Invariants: (1) A key has at most one actor, and the next starts only after that actor has exited. A
///                 stuck actor keeps its shard from moving.
///             (2) A turn begins only while the host holds its lease.
///             (3) A reply is sent only after the state that it depends on is saved.
///             (4) An activation is removed only when it has no unsaved changes.
class key_activations {
 public:
  /// `reroute` receives the queued requests of a shard that is being released.
  key_activations(service_actor& host, keyed_kind kind, permit_ptr permit,
                  std::shared_ptr<lease_watchdog> watchdog, std::function<void(pending_request)> reroute,
                  const node_context& node);

  /// @pre This host owns the key's shard under `token`, and is not releasing it.
  void admit(pending_request incoming, std::uint64_t token);
  /// Loads an unfinished key, so that it sends its outbox and resolves its transaction. It has admit()'s
  /// precondition.
  void resume(const std::string& key, std::uint64_t token) { activate(key, token); }
  /// Returns an error if the request needs a feature that some node still lacks.
  [[nodiscard]] caf::error check_support(const pending_request& request) const;
  void take(turn_report& report);
  void take(const key_ended& ended);
  /// Fails turns that have timed out, and stops idle actors.
  void tick();

  /// Starts to release a shard, which is complete when is_vacant(). From now on, accepts() limits
  /// which requests run. If one of the actors gets stuck, the release is cancelled.
  void vacate(std::uint32_t shard);
  [[nodiscard]] bool is_vacating(std::uint32_t shard) const { return vacating_[shard]; }
  [[nodiscard]] bool is_vacant(std::uint32_t shard) const {
    return vacating_[shard] && shards_[shard].empty();
  }
  /// Returns whether the request may run here. That is always so unless its shard is being vacated.
  [[nodiscard]] bool accepts(const pending_request& request, std::uint32_t shard) const;
  void reopen(std::uint32_t shard) { vacating_[shard] = false; }

  [[nodiscard]] bool needs_exchange() const {
    return !unsaved_.empty() || !unloaded_.empty() || requests_.needs_exchange();
  }
  /// Counts the requests that wait for a load or a save.
  [[nodiscard]] std::size_t waiting_for_storage() const { return unloaded_.size() + held_answers_; }
  /// Counts the requests that this reply to the current exchange lets go on.
  [[nodiscard]] std::size_t served_by(const view& reply) const {
    return reply.loaded.size() + answers_.size();
  }
  /// Adds saves and loads of about `bytes_max` to an exchange, and returns the size of the saves. The host
  /// must pass the reply to settle() after it has renewed its lease.
  std::size_t fill(exchange& command, std::size_t bytes_max);
  void settle(view& reply);

  [[nodiscard]] const keyed_kind& kind() const { return kind_; }
  /// Divides the node's limit on active actors among this many hosts.
  void share_limits_with(std::uint32_t hosts) { awake_max_ = kind_.options.awake_max / hosts; }
  /// Removes this host's table from the node's warnings and metrics.
  void withdraw_status() const { publish_status(kind_, host_.id(), std::nullopt); }

  /// Kills all actors, and fails all pending requests.
  void abandon();

 private:
  static constexpr auto not_sent_yet = std::numeric_limits<std::uint64_t>::max();

  struct held_answer {
    pending_request request;
    caf::message answer;
  };

  /// The state of a key that takes part in transactions, has an outbox, or is watched.
  struct key_duties {
    key_lock lock;
    outbox_sender sender;
    outbox_crashes crashes;
    std::list<pending_request> watchers;
    instant next_inquiry{};  ///< A prepared key does not ask its arbiter again before this time.
    instant next_check = instant::max();
  };

  struct key_activation {
    const std::string* key = nullptr;
    std::uint64_t token = 0;
    std::optional<kept_key> kept;  ///< The record after the last turn. It is empty during loading.
    caf::actor actor;
    std::list<pending_request> waiting;
    std::unique_ptr<admission_control> admission;  ///< This exists once many requests have waited.
    std::unique_ptr<pending_request> turn;
    std::vector<held_answer> held;         ///< These replies wait for a save that is not sent yet.
    std::vector<handled_request> handled;  ///< These records are sent with the next save.
    std::size_t handled_bytes = 0;
    std::vector<dead_reminder> dead_reminders;  ///< These are sent with the next save, too.
    std::unique_ptr<key_duties> duties;
    /// Outbox entries up to these serial numbers are saved, and are being saved.
    std::uint64_t saved_serial = 0, saving_serial = 0;
    /// The number of the exchange that saves the outcome of the key's last reminder.
    std::uint64_t reminder_saved_by = 0;
    bool is_unsaved = false;  ///< The activation is in unsaved_.
    bool is_saving = false;   ///< The activation is in saving_.
    bool is_stopping = false;
    bool is_stuck = false;  ///< The actor was killed, but has not returned from its handler.
    bool expects_reminder = false;
    /// Points to busy_, idle_, stalled_ or stopping_, or is null if the activation is in no queue.
    std::list<key_activation*>* queue = nullptr;
    std::list<key_activation*>::iterator position;
    instant since{};  ///< The time at which the activation entered that queue.
  };

  [[nodiscard]] key_activation* find(const std::string& key);
  key_activation& activate(const std::string& key, std::uint64_t token);
  /// Returns null if the request can run at once.
  [[nodiscard]] const char* reason_to_wait(key_activation& activation, const pending_request& request) const;
  /// Returns an error if the request would wait for its key until it is too late.
  [[nodiscard]] caf::error check_key_queue(key_activation& activation, const pending_request& request) const;
  void reroute_waiting(key_activation& activation);
  /// Returns false if the activation now waits for something other than a lock.
  bool run_waiting(key_activation& activation);
  /// Moves the activation to the end of `queue`, or out of its current queue if `queue` is null.
  void move_to_queue(key_activation& activation, std::list<key_activation*>* queue);
  /// Takes the activation's next step, which may destroy the activation.
  void advance(key_activation& activation);
  /// Starts no handler if the request is answered, failed or dropped at once.
  void begin_turn(key_activation& activation, pending_request next);
  /// Turns `next` into the key's first reminder. Returns false if that may not run now.
  bool prepare_reminder(key_activation& activation, pending_request& next);
  /// Answers a request that needs no handler, such as a repetition. Returns false for others.
  bool answer_directly(key_activation& activation, pending_request& next);
  /// Does what keyed_actor::erase() does, even if this program cannot read the state.
  void erase_key(key_activation& activation, pending_request request);
  /// Throws schema_error.
  void start_actor(key_activation& activation);
  /// Returns what the key stores after this turn. Throws schema_error.
  [[nodiscard]] kept_key state_after(const key_activation& activation, turn_report& report) const;
  /// Throws schema_error, or std::length_error if a limit is exceeded.
  void commit_turn(key_activation& activation, turn_report& report);
  [[nodiscard]] caf::error note_schema_problem(const schema_error& problem);

  /// Throws std::length_error if the key cannot grow to this size. `after` has the turn's new messages.
  void require_room(const key_activation& activation, std::size_t bytes, const kept_key& after) const;
  /// Returns the message for the key's handler. Throws schema_error.
  [[nodiscard]] caf::message content_for_handler(const pending_request& request) const;

  // key_duties.cpp
  static key_duties& duties_of(key_activation& activation);
  /// Does what is due, and schedules the next check.
  void attend(key_activation& activation);
  void check_again_at(key_activation& activation, instant time);
  /// Returns whether the key must stay active although it has no actor.
  [[nodiscard]] bool is_needed(const key_activation& activation) const;
  void attend_due_keys();
  [[nodiscard]] caf::error unsupported_error() const;
  /// Returns false if the request need not wait.
  bool begin_watch(key_activation& activation, pending_request& request);
  /// Returns the earliest deadline of the watchers that remain.
  instant end_watches(key_activation& activation);

  // key_transactions.cpp
  [[nodiscard]] bool is_blocked(key_activation& activation) const;
  /// Returns the record from which the next turn starts.
  [[nodiscard]] static const kept_key& current_record(const key_activation& activation);
  /// Returns false for a call that the key's handler must answer.
  bool run_lock_step(key_activation& activation, pending_request& request);
  void finish_transaction_call(key_activation& activation, turn_report& report);
  /// Returns when to look again.
  instant attend_lock(key_activation& activation);
  void roll_back_actor(key_activation& activation);

  // key_outbox.cpp
  /// Gives new entries their positions.
  void number_outbox(const key_activation& activation, kept_key& stored);
  [[nodiscard]] caf::error check_outbox(const turn_report& report) const;
  instant attend_outbox(key_activation& activation);
  /// Calls `change` with the stored outbox entry at this position, and saves the key if that has changed it.
  void change_outbox_entry(key_activation& activation, outbox_position position,
                           const std::function<void(outgoing&)>& change);
  [[nodiscard]] outbox_crashes::verdict count_attempt(key_activation& activation, const outgoing& entry);
  void steer_outbox(key_activation& activation, pending_request request);
  void on_transmitted(const std::string& sender, const outgoing& entry, const caf::error& error);
  /// Returns false if the key's handler must receive the delivery.
  bool answer_known_delivery(key_activation& activation, pending_request& request);
  void add_receipt(key_activation& activation, const pending_request& request, caf::message& answer);

  void probe_blocked_requests();
  void follow(key_activation& activation, const key_control::deadlock_probe& probe);
  void pass_to_caller(const pending_request& request, key_control::deadlock_probe probe);

  void publish();
  /// Sends the reply at once if nothing has to be saved and the lease is valid, and otherwise after a save.
  void reply_when_saved(key_activation& activation, pending_request finished, caf::message answer,
                        kept_key stored);
  void fail_turn(key_activation& activation, caf::error cause);
  /// Schedules the next attempt of the key's first reminder, which has failed.
  void retry_reminder(key_activation& activation, const caf::error& cause);
  void stop(key_activation& activation);
  void save(key_activation& activation, kept_key stored);

  service_actor& host_;
  const keyed_kind kind_;
  const permit_ptr permit_;
  const std::shared_ptr<lease_watchdog> watchdog_;
  const std::function<void(pending_request)> reroute_;
  const node_context& node_;
  state_versions versions_;
  request_lookups requests_;  ///< This must outlive all pending requests.
  std::array<std::unordered_map<std::string, key_activation>, shard_count> shards_;
  std::array<bool, shard_count> vacating_{};
  std::array<instant, shard_count> vacating_since_{};
  std::array<std::size_t, shard_count> stuck_{};
  /// The delays of the reminders that are failing, by shard, key and name. They outlive the key's actor.
  std::array<std::map<std::pair<std::string, std::string>, backoff>, shard_count> reminder_delays_;
  /// Each queue has its oldest entry first. Stalled activations wait for the lease to be renewed.
  std::list<key_activation*> busy_, idle_, stalled_, stopping_;
  std::deque<key_activation*> unsaved_, unloaded_;
  std::vector<key_activation*> saving_;
  std::vector<held_answer> answers_;  ///< These replies wait for the exchange in flight.
  std::size_t active_actors_ = 0;     ///< The number of actors that are not being stopped.
  std::size_t held_answers_ = 0;      ///< This counts answers_, and the held replies of all activations.
  std::size_t load_bytes_ = 0;        ///< The keys that were loaded last had this size on average.
  std::size_t awake_max_ = kind_.options.awake_max;
  std::uint64_t last_request_number_;
  std::uint64_t exchanges_sent_ = 0, exchanges_settled_ = 0;
  std::string isolated_key_;
  key_status status_;
  instant next_status_{}, schema_problem_until_{}, version_2_expected_by_{};
  std::multimap<instant, std::string> duty_checks_;
  instant outbox_problem_until_{};
  bool is_version_2_ = false;
  bool is_version_3_ = false;
  bool is_version_6_ = false;
  bool is_full_ = false;
  bool are_requests_full_ = false;
};

}  // namespace bulwark::consensus::keys

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::keys::turn_over)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::keys::turn_report)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::keys::key_ended)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::keys::host_task)
