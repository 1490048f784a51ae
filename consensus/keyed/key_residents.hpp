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

#include "bulwark/actors/errand.hpp"
#include "bulwark/actors/relay.hpp"
#include "bulwark/consensus/keyed_service.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "key_status.hpp"
#include "request_lookups.hpp"
#include "state_versions.hpp"

namespace bulwark::consensus::keys {

/// To the actor of a key: it has given this answer.
struct turn_over {
  caf::message answer;
};
/// From it to its host.
struct turn_report {
  std::string key;
  caf::message answer;
  packed state;
  std::vector<alarm> alarms;  ///< that it has set; with time 0: forgotten
  bool is_erased = false;     ///< before those alarms were set
};
/// To the host: the actor of this key has ended.
struct key_ended {
  std::string key;
  caf::actor_id actor;
  caf::error reason;
};

/// A message for a key, from when a host gets it until it is answered.
struct visit {
  std::string key;
  letter what{};
  instant until{};  ///< its turn begins by then, or never
  bool is_forwarded = false;
  bool is_reminder = false;
  std::shared_ptr<const void> counted{};  ///< among those that wait on this node
  errand_ptr above{};                     ///< of whoever asked; may be null
  errand_note note{};                     ///< of that, during its turn
  key_control::turn_id caller{};          ///< The keyed handler that waits for the answer, if any.
  std::uint64_t number = 0;               ///< Identifies it and its turn, once it has reached the key's host.
  instant next_probe{};
  std::shared_ptr<request_lookups::slot> request{};  ///< Is null unless it has an idempotency key.

  /// Returns null if it has no idempotency key.
  [[nodiscard]] const once::named_call* named_call() const;
  void fail(caf::error cause) const { answer(caf::make_message(std::move(cause))); }
  void answer(caf::message with) const;
  /// A host that forwarded it gets the error as it is, and so may try elsewhere.
  void refuse(caf::error why) const { answer_letter(what, caf::make_message(std::move(why))); }
};

/// The keys that are awake on a node, each with its actor, its messages and what is yet to be saved.
///
///     loading --> turn --> (answer held until saved) --> turn ... --> idle --> stopping --> gone
///
/// Owner:      one host; used within it
/// Invariants: (1) a key has at most one actor, and the next only once that has ended; one that is stuck
///                 keeps its shard from moving
///             (2) a turn begins only under the lease
///             (3) an answer leaves only once the state behind it is saved
///             (4) a key is forgotten only when nothing of it is unsaved
class key_residents {
 public:
  using host_lookup = std::function<caf::actor(const std::string& service)>;

  /// `turn_away` gets what waited for a key of a shard that is given up.
  key_residents(service_actor& host, keyed_kind kind, permit_ptr permit,
                std::shared_ptr<lease_watchdog> watchdog, std::function<void(visit)> turn_away,
                host_lookup find_host);

  /// @pre its shard is this host's under that token, and is not being given up
  void admit(visit one, std::uint64_t token);
  void take(turn_report& report);
  void take(const key_ended& end);
  /// Ends turns that take too long, and stops actors that are idle.
  void tick();

  /// Turns away new requests for the shard (see accepts()) until it is vacant or one of its actors is stuck.
  void vacate(std::uint32_t shard);
  [[nodiscard]] bool is_vacating(std::uint32_t shard) const { return vacating_[shard]; }
  [[nodiscard]] bool is_vacant(std::uint32_t shard) const { return vacating_[shard] && all_[shard].empty(); }
  /// Returns whether the request may run here. That is always so unless its shard is being vacated.
  [[nodiscard]] bool accepts(const visit& request, std::uint32_t shard) const;
  void reopen(std::uint32_t shard) { vacating_[shard] = false; }

  [[nodiscard]] bool has_news() const {
    return !unsaved_.empty() || !unloaded_.empty() || requests_.has_news();
  }
  /// Adds saves and loads; settle() follows with the answer, when the lease is renewed.
  void fill(exchange& what);
  void settle(view& seen);

  /// Kills all actors, and answers all who wait.
  void abandon();

 private:
  static constexpr auto not_sent_yet = std::numeric_limits<std::uint64_t>::max();

  struct held_answer {
    visit to;
    caf::message answer;
  };

  struct resident {
    const std::string* key = nullptr;
    std::uint64_t token = 0;
    std::optional<kept_key> kept;  ///< as of its last turn; nothing while it is loaded
    caf::actor actor;
    std::list<visit> waiting;
    std::unique_ptr<visit> turn;
    std::vector<held_answer> held;         ///< for a save that is not sent yet
    std::vector<handled_request> handled;  ///< likewise
    std::size_t handled_bytes = 0;
    std::uint64_t reminder_saved_by =
        0;                    ///< The number of the exchange that saves its last reminder's outcome.
    bool is_unsaved = false;  ///< it stands in unsaved_
    bool is_saving = false;   ///< it stands in saving_
    bool is_stopping = false;
    bool is_stuck = false;  ///< it was killed, and does not return from its handler
    bool expects_reminder = false;
    std::list<resident*>* line = nullptr;  ///< busy_, idle_, stalled_, stopping_ or none
    std::list<resident*>::iterator place;
    instant since{};  ///< in that line
  };

  [[nodiscard]] resident* find(const std::string& key);
  void line_up(resident& one, std::list<resident*>* line);
  /// Does what is next for it, which may be to forget it.
  void advance(resident& one);
  /// False if the message is not to be handled any more.
  bool begin_turn(resident& activation, visit next);
  /// Turns `next` into the key's first reminder. Returns false if that may not run now.
  bool prepare_reminder(resident& activation, visit& next);
  /// Answers a request that needs no handler, such as a repetition. Returns false for others.
  bool answer_directly(resident& activation, visit& next);
  /// Throws schema_error.
  void start_actor(resident& activation);
  /// Returns what the key stores after this turn. Throws schema_error.
  [[nodiscard]] kept_key state_after(const resident& activation, turn_report& report) const;
  /// Throws schema_error, or std::length_error if a limit is exceeded.
  void commit_turn(resident& activation, turn_report& report);
  [[nodiscard]] caf::error note_schema_problem(const schema_error& problem);

  void probe_blocked_requests();
  void follow(resident& activation, const key_control::deadlock_probe& probe);
  void pass_to_caller(const visit& request, key_control::deadlock_probe probe);

  void publish();
  /// The answer leaves at once, unless something is to be saved.
  void conclude(resident& one, visit over, caf::message answer, kept_key now);
  void fail_turn(resident& one, caf::error why);
  /// Schedules the next attempt of the key's first reminder, which has failed.
  void retry_reminder(resident& activation, const caf::error& cause);
  void stop(resident& one);
  void save(resident& one, kept_key now);

  service_actor& host_;
  const keyed_kind kind_;
  const permit_ptr permit_;
  const std::shared_ptr<lease_watchdog> watchdog_;
  const std::function<void(visit)> turn_away_;
  const host_lookup find_host_;
  state_versions versions_;
  request_lookups requests_;  ///< Must outlive all visits.
  std::array<std::unordered_map<std::string, resident>, shard_count> all_;
  std::array<bool, shard_count> vacating_{};
  std::array<instant, shard_count> vacating_since_{};
  std::array<std::size_t, shard_count> stuck_{};
  /// The delays of the reminders that are failing, by shard, key and name. They outlive the key's actor.
  std::array<std::map<std::pair<std::string, std::string>, backoff>, shard_count> reminder_delays_;
  /// The longest there first; stalled: for the lease.
  std::list<resident*> busy_, idle_, stalled_, stopping_;
  std::deque<resident*> unsaved_, unloaded_;
  std::vector<resident*> saving_;
  std::vector<held_answer> answers_;  ///< for the exchange that is under way
  std::size_t awake_ = 0;             ///< actors that are not being stopped
  std::uint64_t last_visit_number_;
  std::uint64_t exchanges_sent_ = 0, exchanges_settled_ = 0;
  std::string isolated_key_;
  key_status status_;
  instant next_status_{}, schema_problem_until_{}, version_2_expected_by_{};
  bool is_version_2_ = false;
  bool is_full_ = false;
  bool are_requests_full_ = false;
};

/// Finds the way for each message, and speaks for the keys of its node.
[[nodiscard]] caf::actor spawn_key_host(caf::actor_system& system, node_ties ties, keyed_kind kind,
                                        host_finder host_on);

}  // namespace bulwark::consensus::keys

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::keys::turn_over)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::keys::turn_report)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::keys::key_ended)
