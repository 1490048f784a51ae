// SPDX-License-Identifier: BSD-3-Clause
#include "config.hpp"

#include <algorithm>
#include <vector>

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

constexpr std::string_view events_setting = "notify-keyspace-events";
constexpr std::string_view events_of_letter_a = "g$lshzxetd";

/// Redis tunes its encodings with these settings, which have these defaults. Only those of streams have an
/// effect here: they determine what `~` trims.
constexpr auto encoding_settings =
    std::to_array<std::pair<std::string_view, std::int64_t>>({{"hash-max-listpack-entries", 512},
                                                              {"hash-max-listpack-value", 64},
                                                              {"hash-max-ziplist-entries", 512},
                                                              {"hash-max-ziplist-value", 64},
                                                              {"list-compress-depth", 0},
                                                              {"list-max-listpack-size", -2},
                                                              {"list-max-ziplist-size", -2},
                                                              {"set-max-intset-entries", 512},
                                                              {"stream-node-max-bytes", 4096},
                                                              {"stream-node-max-entries", 100},
                                                              {"zset-max-listpack-entries", 128},
                                                              {"zset-max-listpack-value", 64},
                                                              {"zset-max-ziplist-entries", 128},
                                                              {"zset-max-ziplist-value", 64}});

std::optional<std::int64_t> default_encoding(std::string_view name) {
  for (const auto& [known, value] : encoding_settings)
    if (known == name) return value;
  return std::nullopt;
}

bool is_typed_setting(const std::string& name) {
  return name == events_setting || name == "save" || default_encoding(name);
}

std::string set_events(store_settings& into, std::string wanted) {
  const auto letters = std::string{events_of_letter_a} + "nKEm";
  if (wanted.find_first_not_of(letters + 'A') != std::string::npos)
    return "Invalid event class character. Use 'Ag$lshzxeKEtmdn'.";
  if (wanted.contains('A')) wanted += events_of_letter_a;
  into.keyspace_events = letters;
  std::erase_if(into.keyspace_events, [&](char letter) { return !wanted.contains(letter); });
  return {};
}

std::string abbreviated_events(const std::string& letters) {
  return letters.starts_with(events_of_letter_a) ? 'A' + letters.substr(events_of_letter_a.size()) : letters;
}

/// Returns an error message, or an empty string on success. A password is passed as its hash.
std::string apply_setting(store_settings& into, const std::string& name, std::string_view value) {
  if (name == "requirepass") {
    auto& account = into.users.find(default_user)->second;
    static_cast<void>(account.take_rule("nopass"));
    return value.empty() ? "" : account.take_rule('#' + std::string{value});
  }
  if (name == "save") return {};  // Every write is saved, whatever the schedule says.
  if (name == events_setting) return set_events(into, std::string{value});
  if (default_encoding(name)) {
    auto number = to_integer(value);
    if (!number) number = to_bytes(value);
    into.encodings[name] = number.value_or(0);
    return number ? "" : "argument couldn't be parsed into an integer";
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
  for (std::size_t at = 0; at < pairs.size(); at += 2)
    if (is_typed_setting(lowered(pairs[at])) && !run.enable_types()) return reply.error(lacks_upgrade);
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
  std::vector<std::pair<std::string_view, std::string>> settings({
      {"acllog-max-len", std::to_string(call.settings.denials_shown)},
      {"appendonly", "yes"},
      {"busy-reply-threshold", std::to_string(call.settings.slow_script_ms)},
      {"databases", std::to_string(database_count)},
      {"lua-time-limit", std::to_string(call.settings.slow_script_ms)},
      {"maxclients", std::to_string(facts.connections_max)},
      {"maxmemory", std::to_string(call.settings.memory_bound(facts.memory_bytes_max))},
      {"maxmemory-policy", std::string{name_of(call.settings.policy)}},
      {events_setting, abbreviated_events(call.settings.keyspace_events)},
      {"port", std::to_string(facts.port)},
      {"proto-max-bulk-len", std::to_string(facts.bulk_bytes_max)},
      {"requirepass", call.settings.acting_as({}) ? "" : "(hashed)"},
      {"save", ""},
      {"timeout", "0"},
  });
  for (const auto& [name, initial] : encoding_settings)
    settings.emplace_back(name, std::to_string(encoding_setting(call.settings, name)));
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
  return has_word(names, name) || is_typed_setting(lowered(name));
}

std::int64_t encoding_setting(const store_settings& settings, std::string_view name) {
  const auto changed = settings.encodings.find(name);
  return changed == settings.encodings.end() ? default_encoding(name).value_or(0) : changed->second;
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
