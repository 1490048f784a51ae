// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/kv/core/batch.hpp"
#include "bulwark/kv/core/machine.hpp"
#include "src/words.hpp"

namespace bulwark::kv {

inline constexpr std::string_view out_of_memory = "OOM command not allowed when used memory > 'maxmemory'.";
inline constexpr std::string_view lacks_login = "NOAUTH Authentication required.";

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

  [[nodiscard]] store_rules rules() const {
    return around && around->rules ? around->rules() : store_rules::second;
  }
  [[nodiscard]] std::optional<denial> denial_for(const user& acting, const command_spec& spec,
                                                 arguments_view arguments) const;

  /// Returns null if the key does not exist. The pointer is valid until that key is changed.
  const record* look(std::string_view key);
  /// Works like look(), and counts a hit or a miss for INFO.
  const record* read(std::string_view key);
  /// Serves commands that concern all keys. The caller must skip expired keys.
  const keyspace& all_keys();
  /// Use it only to change keys that were looked up, or to replace keys entirely.
  /// @pre changes
  [[nodiscard]] keyspace& keys() const { return changes->keys; }

  /// Returns the memory limit, or 0 if there is none.
  [[nodiscard]] std::uint64_t memory_bound() const;
  [[nodiscard]] bool has_room_for(std::uint64_t bytes) const;

  /// Returns the error if the user may not run the command, and otherwise an empty string.
  [[nodiscard]] std::string objection_to(const command_spec& spec, arguments_view arguments) const;
  /// Runs the command if it is permitted and memory suffices. Writes exactly one reply.
  /// @pre The arity is valid.
  void execute(const command_spec& spec, arguments_view arguments, reply_builder& reply);

  void change_settings(const std::function<void(store_settings&)>& change) const;

  /// Returns the error for a value that would be too long.
  [[nodiscard]] std::string too_long() const;
  /// If the reply from offset `from` on is too long, replaces it with an error and returns true.
  bool refuses_reply(reply_builder& reply, std::size_t from, std::string_view advice) const;
};

inline std::string_view value_in(const record* found) { return found ? found->value() : std::string_view{}; }

inline void reply_value(const record* found, reply_builder& reply) {
  if (found != nullptr) {
    reply.bulk(found->value());
  } else {
    reply.null();
  }
}

}  // namespace bulwark::kv
