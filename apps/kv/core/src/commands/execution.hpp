// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "arguments.hpp"
#include "bulwark/actors/core/random.hpp"
#include "bulwark/kv/core/batch.hpp"
#include "bulwark/kv/core/machine.hpp"
#include "command_budget.hpp"
#include "src/types/collection.hpp"
#include "src/words.hpp"

namespace bulwark::kv {

inline constexpr std::string_view out_of_memory = "OOM command not allowed when used memory > 'maxmemory'.";
inline constexpr std::string_view near_memory_limit =
    "OOM command not allowed when the node is near its memory limit; delete keys, or raise that limit";
inline constexpr std::string_view lacks_login = "NOAUTH Authentication required.";

/// A command of a transaction may have a reply of this size even if the others have used up the limit.
inline constexpr std::size_t spare_reply_bytes = 127;

/// The context in which the commands of one batch run. They access keys only through it, so they never see an
/// expired key.
struct execution {
  const store_state& state;
  store_state* const changes;  ///< It points to `state`, or is null in a query.
  const batch_limits& limits;
  const batch_header& header;
  script_engine* const scripts;  ///< It may be null.

  std::string_view acting_name = header.user;
  std::int64_t now = 0;            ///< The log time.
  std::int64_t estimated_now = 0;  ///< The log time that this batch would have as a log entry.
  random_stream dice{0};
  /// A query met a key that expires between `now` and `estimated_now`, so its reply must be discarded.
  bool is_overdue = false;
  bool returns_settings = false;
  std::size_t walked = 0;  ///< The number of keys that commands have traversed.
  /// The callback may be empty.
  const std::function<void(std::string_view user, const denial&)>* on_denial = nullptr;
  dumps* open_dumps = nullptr;  ///< It is set only in a query.
  instant asked{};              ///< The time of the query, for `open_dumps`.
  std::vector<published_message> published{};
  std::uint64_t expired = 0, evicted = 0, hits = 0, misses = 0;
  const machine_surroundings* around = nullptr;
  bool counts_subscribers = false;  ///< The reply goes to the client only: no script or session sees it.

  /// The offsets of the results of PUBLISH in the answer, and the numbers that belong there.
  std::vector<std::pair<std::size_t, std::uint64_t>> subscriber_counts{};
  std::uint8_t database = header.database;
  protocol spoken = header.spoken;  ///< It determines the shape of some replies. A script has its own.
  std::size_t reply_end = 0;        ///< The size that the reply builder of the running command may reach.
  ready_keys ready{};
  std::set<database_key>
      missing_keys{};  ///< The keys of the running command for which a `new` event may be due.
  command_budget budget{};
  std::uint64_t walked_max = command_budget::unlimited;  ///< The limit of the running command.
  std::size_t reply_bytes_max = limits.reply_bytes_max;  ///< It is higher for the calls of a script.
  bool has_savepoint = false;
  /// A command was refused because of a limit that Redis does not have; see limit_error().
  mutable bool has_met_limit = false;

  [[nodiscard]] store_rules rules() const {
    if (state.settings->is_typed) return store_rules::fourth;
    return around && around->rules ? around->rules() : store_rules::second;
  }
  [[nodiscard]] std::optional<denial> denial_for(const user& acting, const command_spec& spec,
                                                 arguments_view arguments) const;

  /// Returns whether the features of typed batches may be used. In a log entry, the store then becomes typed.
  [[nodiscard]] bool enable_types() const;
  void make_store_typed() const;
  /// Works like find_command(), but hides the commands that a member of the cluster does not know.
  [[nodiscard]] const command_spec* command_in(arguments_view words) const;

  [[nodiscard]] bool may_block() const { return header.blocking != blocking_mode::never; }
  [[nodiscard]] const keyspace& selected() const { return state.database(database); }
  [[nodiscard]] std::int64_t unix_ms() const { return state.clock.to_wall(estimated_now); }

  /// Returns null if the key does not exist. The pointer is valid until that key is changed.
  const record* look(std::string_view key);
  /// Works like look(), and counts a hit or a miss for INFO.
  const record* read(std::string_view key);
  /// Serves commands that concern all keys. The caller must skip expired keys.
  const keyspace& all_keys();
  /// Use it only to change keys that were looked up, or to replace keys entirely. A blocking command first
  /// runs as a query; there, this call ends the command and sends it to the log.
  [[nodiscard]] keyspace& keys() const;

  /// Returns an empty collection for a missing key, and fails with WRONGTYPE for another kind.
  const collection& look(std::string_view key, value_kind kind);
  const collection& read(std::string_view key, value_kind kind);
  /// Calls `change(collection&)` and returns its result, which is false or 0 if nothing has changed.
  /// Otherwise the event is published, unless it is empty. `change` must not fail.
  template <class Change>
  auto edit(std::string_view key, value_kind kind, std::string_view event, Change change) {
    std::invoke_result_t<Change, collection&> result{};
    edit_collection(key, kind, event, [&](collection& elements) {
      result = change(elements);
      return static_cast<bool>(result);
    });
    return result;
  }
  void edit_collection(std::string_view key, value_kind kind, std::string_view event,
                       const std::function<bool(collection&)>& change);
  /// Replaces the key with the result of a command. An empty result deletes it.
  void store(std::string_view key, value_kind kind, const collection& elements, std::string_view event);
  /// Deletes the key and publishes `del`. Returns whether it existed.
  bool remove(std::string_view key);
  /// Publishes a keyspace notification, if its class is enabled.
  void notify(char event_class, std::string_view event, std::string_view key);
  void wake_waiters(std::string_view key) { ready.keys.emplace_back(database, key); }

  /// Writes an element to the reply, and charges the calling script for it. Fails if the reply becomes too
  /// long, so a command must write the elements before it removes them.
  void emit(reply_builder& reply, std::string_view element);
  /// Fails unless the reply has room for that many more bytes.
  void require_reply_room(const reply_builder& reply, std::size_t bytes = 0) const;

  /// Adds to `walked`, and fails if that exceeds the budget. A command calls it before it changes anything,
  /// for all work that is not proportional to its arguments.
  void traverse(std::size_t elements);
  /// Does the same for copying or comparing a text once more. Only bounded batches count that.
  void traverse_text(std::size_t bytes);
  /// Fails unless the budget lets a value of `new_bytes` replace one of `old_bytes`. A command that builds a
  /// value from repeated parts calls it for each part.
  void require_memory(std::uint64_t new_bytes, std::uint64_t old_bytes = 0) const;
  /// Returns the size of the key's value, even if it has expired, or 0 if there is none.
  [[nodiscard]] std::size_t stored_bytes(std::string_view key) const;
  /// Returns the text, and notes that the store's own limits are to blame if the calling script fails.
  [[nodiscard]] std::string limit_error(std::string_view text) const;

  /// Returns the memory limit, or 0 if there is none.
  [[nodiscard]] std::uint64_t memory_bound() const;
  [[nodiscard]] bool has_room_for(std::uint64_t bytes) const;

  /// Returns the error if the user may not run the command, and otherwise an empty string.
  [[nodiscard]] std::string objection_to(const command_spec& spec, arguments_view arguments) const;
  /// Runs the command if it is permitted and memory suffices. Writes exactly one reply.
  /// @pre The arity is valid.
  void execute(const command_spec& spec, arguments_view arguments, reply_builder& reply);

  /// Runs the command without those checks. `used_bytes` of the limit for replies are already taken.
  void invoke(const command_spec& spec, arguments_view arguments, reply_builder& reply,
              std::size_t used_bytes = 0);
  void change_settings(const std::function<void(store_settings&)>& change) const;

  /// Returns the error for a value that would be too long.
  [[nodiscard]] std::string too_long() const;
  /// If the reply from offset `from` on is too long, replaces it with an error and returns true.
  bool refuses_reply(reply_builder& reply, std::size_t from, std::string_view advice) const;
};

/// Selects another database until the end of a scope.
class database_scope {
 public:
  database_scope(execution& run, std::uint8_t database)
      : run_{run}, previous_{std::exchange(run.database, database)} {}
  database_scope(const database_scope&) = delete;
  database_scope& operator=(const database_scope&) = delete;
  ~database_scope() { run_.database = previous_; }

 private:
  execution& run_;
  std::uint8_t previous_;
};

/// Returns `found`, which may be null. Fails with WRONGTYPE if it is not a string, as do the next two
/// functions.
inline const record* as_string(const record* found) {
  if (found && found->elements()) fail(wrong_type);
  return found;
}

inline std::string_view value_in(const record* found) {
  return as_string(found) ? found->value() : std::string_view{};
}

inline void reply_value(const record* found, reply_builder& reply) {
  if (as_string(found)) {
    reply.bulk(found->value());
  } else {
    reply.null();
  }
}

}  // namespace bulwark::kv
