// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "bulwark/consensus/core/session_table.hpp"
#include "bulwark/consensus/core/state_machine.hpp"
#include "bulwark/kv/core/answer_cache.hpp"
#include "bulwark/kv/core/blocked_clients.hpp"
#include "bulwark/kv/core/database_size.hpp"
#include "bulwark/kv/core/import_report.hpp"
#include "bulwark/kv/core/inbox.hpp"
#include "bulwark/kv/core/keyspace.hpp"
#include "bulwark/kv/core/log_clock.hpp"
#include "bulwark/kv/core/script_cache.hpp"
#include "bulwark/kv/core/settings.hpp"

namespace bulwark::kv {

class dumps;

/// Sizes of a replica's state, for people; and what its node needs to know of it.
struct machine_totals {
  std::uint64_t keys = 0;
  std::uint64_t bytes = 0;     ///< see keyspace::bytes
  std::uint64_t revision = 0;  ///< number of changes so far
  std::uint64_t ending = 0;    ///< keys with a time to live
  std::uint64_t scripts = 0;
  std::uint64_t expired = 0;  ///< in the life of this machine, as is the next
  std::uint64_t evicted = 0;
  instant tick_due = instant::max();  ///< from then on keys wait for a tick to be erased, see machine::tick()
  bool asks_the_time = false;         ///< it wants a tick of its own, whoever leads
  std::uint64_t batches = 0;          ///< See store_state::batches.
  std::vector<database_size> databases{};  ///< It is empty if only database 0 was ever used.
};

/// All that replicas have in common.
struct store_state {
  keyspace keys;  ///< Database 0.
  consensus::session_table sessions;
  log_clock clock;
  std::shared_ptr<const store_settings> settings = std::make_shared<const store_settings>();
  script_cache scripts;
  std::uint64_t messages = 0;                          ///< that were ever published
  std::map<std::uint8_t, keyspace> other_databases{};  ///< Each is created by its first change.
  std::uint64_t batches = 0;  ///< The number of batches since the store became typed.
  answer_cache answers{};

  [[nodiscard]] const keyspace& database(std::uint8_t number) const;
  /// Prepares the database for a change. Call it again after another database has changed.
  [[nodiscard]] keyspace& writable_database(std::uint8_t number);
  /// Calls `visit(number, keys)` for the databases that exist, in ascending order.
  template <class Visit>
  void for_each_database(Visit visit) const {
    visit(std::uint8_t{0}, keys);
    for (const auto& [number, other] : other_databases) visit(number, other);
  }

  // These cover all databases.
  [[nodiscard]] std::uint64_t revision() const;
  [[nodiscard]] std::uint64_t bytes() const;
  [[nodiscard]] bool has_deadlines() const;

  /// Lets sessions keep replies of any permitted size, so that a retried pop does not lose a large element.
  void keep_large_replies();
};

/// What a machine has from its node. Each may be empty; all are called in the thread of the machine.
struct machine_surroundings {
  std::uint64_t life = 1;                ///< see clock_follower
  std::function<clock_reading()> now{};  ///< without it time stands still
  std::shared_ptr<script_engine> scripts{};
  /// Why the store cannot be extended, see batch_header; empty if it can. Must follow from the log so far.
  std::function<std::string()> obstacle{};
  std::function<void(const std::shared_ptr<const store_settings>&)> on_settings{};
  std::function<void(std::uint64_t hits, std::uint64_t misses)> on_read{};
  std::function<void(std::string_view user, const denial&)> on_denial{};  ///< of what a script has called
  std::function<void(const published_messages&)> on_published{};          ///< also when the log is read again
  /// Must follow from the log so far. Without it, the second rules apply.
  std::function<store_rules()> rules{};
  /// Counts subscribers for the reply to a PUBLISH within EXEC. That number is never stored, and may differ
  /// between replicas.
  std::function<std::size_t(std::string_view channel, bool is_sharded)> receptions_of{};
  /// Works like `obstacle`, for the first typed batch.
  std::function<std::string()> obstacle_to_types{};
  /// It is called after the observer has received the new totals.
  std::function<void(const ready_keys&)> on_ready{};
  /// Returns whether all nodes know bounded batches (see batch_header), and always will. stamp() and query()
  /// then use them. It never affects apply().
  std::function<bool()> allows_bounded_batches{};
};

/// The replicated key-value machine. A command or question is a batch (batch.hpp); the answer is the number
/// of its commands that were executed and a neutral reply (reply.hpp) for each. Commands behind those are not
/// executed, since the replies got too large or the log has to say what time it is: whoever sent the batch
/// sends them again.
///
/// Owner:         one replica_actor or a simulation; not thread-safe
/// Deterministic: state and replies to commands depend on the batches alone; all limits come with them
/// Errors:        commands that make no sense are answered with an error; what follows malformed bytes is not
/// executed
class machine final : public consensus::state_machine {
 public:
  using observer = std::function<void(const machine_totals&)>;

  /// `changed` is called at the end of each `apply`, in its thread.
  explicit machine(observer changed = {}, machine_surroundings around = {})
      : changed_{std::move(changed)}, around_{std::move(around)}, follower_{around_.life} {}

  /// A batch that only lets the time pass, and erases keys that have ended. `life`: of who asks.
  [[nodiscard]] static consensus::bytes tick(std::uint64_t life);
  /// Returns a tick that also clears the answer_cache. Earlier releases take it for a plain tick.
  [[nodiscard]] static consensus::bytes forget_answers();

  void stamp(consensus::bytes& batch) override;
  consensus::bytes apply(const consensus::bytes& batch) override;

  /// Writes in the batch are answered with an error.
  [[nodiscard]] consensus::bytes query(const consensus::bytes& batch) const override;

  [[nodiscard]] bool may_take_long(std::string_view batch) const override;

  [[nodiscard]] std::optional<consensus::bytes> save() const override;
  [[nodiscard]] bool restore(std::string_view saved) override;
  /// Keys go piece by piece; the rest, which is bounded, at once.
  [[nodiscard]] std::unique_ptr<consensus::state_cursor> begin_save() override;
  [[nodiscard]] std::unique_ptr<consensus::state_restorer> begin_restore() override;

  /// Loads the keys and functions of an RDB file. `next_piece` returns an empty string at its end. Throws
  /// std::runtime_error with the cause and the key, after which the machine must be discarded. @pre The
  /// machine is new and has a clock.
  void import_rdb(const std::function<std::string()>& next_piece);
  /// Works like import_rdb(), but leaves out what the store cannot hold, and reports it.
  [[nodiscard]] import_report import_supported(const std::function<std::string()>& next_piece);

  /// Makes all further revisions higher than this. It must not be used on the machine of a replica.
  void raise_revision(std::uint64_t floor) { state_.keys.raise_revision(floor); }

  [[nodiscard]] machine_totals totals() const;

  /// Equal on replicas that applied the same batches; of the keys, not of the sessions.
  [[nodiscard]] std::uint64_t hash() const;

  [[nodiscard]] const keyspace& keys() const { return state_.keys; }
  [[nodiscard]] const consensus::session_table& sessions() const { return state_.sessions; }
  [[nodiscard]] const store_state& state() const { return state_; }

 private:
  friend class machine_restorer;

  /// Tells what has become of the state.
  void publish();
  /// Upgrades the store as the batch requires. Returns the reason if that is not possible yet.
  std::string upgrade_for(execution& run);
  consensus::bytes execute_batch(execution& run, batch_reader& in);
  void report_effects(execution& run);
  [[nodiscard]] bool allows_bounded_batches() const;
  /// The state is another from now on.
  void replace_state(store_state by);

  store_state state_;
  observer changed_;
  machine_surroundings around_;
  clock_follower follower_;
  std::shared_ptr<const store_settings> published_;
  std::uint64_t expired_ = 0;
  std::uint64_t evicted_ = 0;
  mutable std::uint64_t questions_ = 0;
  mutable std::shared_ptr<dumps> dumps_;  ///< null until the first question
};

}  // namespace bulwark::kv
