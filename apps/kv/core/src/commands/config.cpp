// SPDX-License-Identifier: BSD-3-Clause
#include "config.hpp"

#include <algorithm>

#include "bulwark/kv/core/auth_throttle.hpp"
#include "eviction.hpp"
#include "execution.hpp"
#include "rows.hpp"
#include "src/local/local_call.hpp"

namespace bulwark::kv {

namespace {

/// Parses a size such as "100mb".
std::optional<std::uint64_t> to_bytes(std::string_view text) {
  constexpr auto units = std::to_array<std::pair<std::string_view, std::int64_t>>({{"", 1},
                                                                                   {"b", 1},
                                                                                   {"k", 1000},
                                                                                   {"kb", 1 << 10},
                                                                                   {"m", 1'000'000},
                                                                                   {"mb", 1 << 20},
                                                                                   {"g", 1'000'000'000},
                                                                                   {"gb", 1 << 30}});
  const auto digits = text.substr(0, text.find_first_not_of("0123456789"));
  auto number = to_integer(digits);
  for (const auto& [name, factor] : units)
    if (number && equal_ignoring_case(text.substr(digits.size()), name) &&
        !__builtin_mul_overflow(*number, factor, &*number))
      return *number;
  return std::nullopt;
}

std::string set_count_setting(std::uint32_t& into, std::string_view value, std::int64_t maximum) {
  const auto number = to_integer(value);
  if (!number || *number < 0 || *number > maximum)
    return "argument must be between 0 and " + std::to_string(maximum) + " inclusive";
  into = static_cast<std::uint32_t>(*number);
  return {};
}

/// Returns an error message, or an empty string on success. A password is passed as its hash.
std::string apply_setting(store_settings& into, const std::string& name, std::string_view value) {
  if (name == "requirepass") {
    auto& account = into.users.find(default_user)->second;
    static_cast<void>(account.take_rule("nopass"));
    return value.empty() ? "" : account.take_rule('#' + std::string{value});
  }
  if (name == "maxmemory") {
    const auto bytes = to_bytes(value);
    into.memory_bytes_max = bytes.value_or(0);
    return bytes ? "" : "argument must be a memory value";
  }
  if (name == "acllog-max-len")
    return set_count_setting(into.denials_shown, value, auth_throttle::denials_max);
  if (name != "maxmemory-policy") return set_count_setting(into.slow_script_ms, value, 86'400'000);
  const auto policy = eviction_named(value);
  into.policy = policy.value_or(eviction::none);
  return policy ? ""
                : "argument(s) must be one of the following: volatile-lru, volatile-lfu, volatile-random, "
                  "volatile-ttl, allkeys-lru, allkeys-lfu, allkeys-random, noeviction";
}

void config_set(execution& run, arguments_view pairs, reply_builder& reply) {
  if (pairs.size() % 2 != 0) return reply.error(syntax_error);
  auto changed = *run.state.settings;
  for (std::size_t at = 0; at < pairs.size(); at += 2) {
    const auto name = lowered(pairs[at]);
    if (name != "requirepass" && !is_public_setting(name))
      return reply.error("ERR Unknown option or number of arguments for CONFIG SET - '" +
                         quotable(pairs[at]) + "'");
    if (const auto fault = apply_setting(changed, name, pairs[at + 1]); !fault.empty())
      return reply.error(std::string{"ERR CONFIG SET failed (possibly related to argument '"}
                             .append(name)
                             .append("') - ")
                             .append(fault));
  }
  run.change_settings([&](store_settings& settings) { settings = std::move(changed); });
  make_room(run, 0);
  reply.status("OK");
}

void config_get(local_call& call, arguments_view patterns, reply_builder& reply) {
  const auto facts = call.server.facts();
  const auto settings = std::to_array<std::pair<std::string_view, std::string>>({
      {"acllog-max-len", std::to_string(call.settings.denials_shown)},
      {"appendonly", "yes"},
      {"busy-reply-threshold", std::to_string(call.settings.slow_script_ms)},
      {"databases", "1"},
      {"lua-time-limit", std::to_string(call.settings.slow_script_ms)},
      {"maxclients", std::to_string(facts.connections_max)},
      {"maxmemory", std::to_string(call.settings.memory_bound(facts.memory_bytes_max))},
      {"maxmemory-policy", std::string{name_of(call.settings.policy)}},
      {"port", std::to_string(facts.port)},
      {"proto-max-bulk-len", std::to_string(facts.bulk_bytes_max)},
      {"requirepass", call.settings.acting_as({}) ? "" : "(hashed)"},
      {"save", ""},
      {"timeout", "0"},
  });
  const auto is_requested = [&](const auto& entry) {
    return std::ranges::any_of(patterns,
                               [&](auto pattern) { return matches(lowered(pattern), entry.first); });
  };
  reply.map(static_cast<std::size_t>(std::ranges::count_if(settings, is_requested)));
  for (const auto& entry : settings)
    if (is_requested(entry)) {
      reply.bulk(entry.first);
      reply.bulk(entry.second);
    }
}

void reset_counts(local_call& call, arguments_view, reply_builder& reply) {
  call.server.reset_counts();
  reply.status("OK");
}

}  // namespace

bool is_public_setting(std::string_view name) {
  static constexpr auto names = std::to_array<std::string_view>(
      {"maxmemory", "maxmemory-policy", "acllog-max-len", "lua-time-limit", "busy-reply-threshold"});
  return has_word(names, name);
}

command_rows config_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
      {"config",           id::config, local, -2, 0, 0, 0, false, false, "Reads and changes the configuration", container},
      {"config|get",       other,      local, -3, 0, 0, 0, false, false, "Returns the settings that match patterns", admin | dangerous, nullptr, config_get},
      {"config|set",       id{79},     write, -4, 0, 0, 0, false, false, "Changes settings for all nodes", extended | admin | dangerous | alone, config_set},
      {"config|resetstat", other,      local, 2,  0, 0, 0, false, false, "Resets the INFO statistics of this node", admin | dangerous, nullptr, reset_counts},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
