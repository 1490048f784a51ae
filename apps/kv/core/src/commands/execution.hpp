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

/// What the commands of one batch work on. They see keys through it only, so that none has ended.
struct execution {
  const store_state& state;
  store_state* const changes;  ///< the same; null in a query
  const batch_limits& limits;
  const batch_header& header;
  script_engine* const scripts;  ///< may be null

  std::string_view acting_name = header.user;
  std::int64_t now = 0;       ///< of the log
  std::int64_t reckoned = 0;  ///< what that would be if this were an entry of it
  random_stream dice{0};
  bool is_overdue = false;  ///< a query has met a key that ends between these two: its reply is worthless
  bool tells_settings = false;
  std::size_t walked = 0;  ///< keys, by commands that go through many
  const std::function<void(std::string_view user, const denial&)>* on_denial = nullptr;  ///< may be empty
  dumps* fetched = nullptr;                                                              ///< only in a query
  instant asked{};                                                                       ///< when, for these
  std::vector<published_message> published{};
  std::uint64_t expired = 0, evicted = 0, hits = 0, misses = 0;
  const machine_surroundings* around = nullptr;
  bool counts_subscribers = false;  ///< The reply goes to the client only: no script or session sees it.

  [[nodiscard]] store_rules rules() const {
    return around && around->rules ? around->rules() : store_rules::second;
  }
  [[nodiscard]] std::optional<denial> denial_for(const user& acting, const command_spec& spec,
                                                 arguments_view arguments) const;

  /// Null if there is none. Valid until that key is changed.
  const record* look(std::string_view key);
  /// The same, counted for INFO.
  const record* read(std::string_view key);
  /// For commands that concern all keys; these have to leave out what has ended.
  const keyspace& all_keys();
  /// For changes of keys that were looked at, or are replaced whole. @pre changes
  [[nodiscard]] keyspace& keys() const { return changes->keys; }

  /// 0: none.
  [[nodiscard]] std::uint64_t memory_bound() const;
  [[nodiscard]] bool has_room_for(std::uint64_t bytes) const;

  /// Why the user may not; empty if it may.
  [[nodiscard]] std::string objection_to(const command_spec& spec, arguments_view arguments) const;
  /// If the user may and memory suffices. Writes exactly one reply. @pre the arity fits
  void execute(const command_spec& spec, arguments_view arguments, reply_builder& reply);

  void change_settings(const std::function<void(store_settings&)>& how) const;

  /// The error for a value that would be too long.
  [[nodiscard]] std::string too_long() const;
  /// True, and in place of what was written since `from` an error, if that is too much.
  bool refuses_reply(reply_builder& reply, std::size_t from, std::string_view advice) const;
};

inline std::string_view value_in(const record* found) { return found ? found->value() : std::string_view{}; }

inline void reply_value(const record* found, reply_builder& reply) {
  found != nullptr ? reply.bulk(found->value()) : reply.null();
}

}  // namespace bulwark::kv
