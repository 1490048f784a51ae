// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/settings.hpp"

#include <algorithm>
#include <array>

namespace bulwark::kv {

namespace {

/// This bit is set in the saved policy if the settings of a typed store follow the users.
constexpr std::uint8_t typed_flag = 0x80;

constexpr std::array<std::string_view, 8> eviction_names{"noeviction",      "allkeys-lru",  "allkeys-lfu",
                                                         "allkeys-random",  "volatile-lru", "volatile-lfu",
                                                         "volatile-random", "volatile-ttl"};

}  // namespace

std::string_view name_of(eviction policy) { return eviction_names.at(static_cast<std::size_t>(policy)); }

std::optional<eviction> eviction_named(std::string_view name) {
  for (std::size_t at = 0; at < eviction_names.size(); ++at)
    if (equal_ignoring_case(name, eviction_names[at])) return static_cast<eviction>(at);
  return std::nullopt;
}

const user* store_settings::acting_as(std::string_view name) const {
  const auto found = users.find(name.empty() ? default_user : name);
  if (found == users.end()) return nullptr;
  return !name.empty() || (found->second.is_on && found->second.takes_any_password) ? &found->second
                                                                                    : nullptr;
}

void store_settings::save(std::string& out, std::optional<std::string_view> only) const {
  const auto is_wanted = [&](const auto& entry) {
    return !only || entry.first == *only || entry.first == default_user;
  };
  wire_writer writer{out};
  const auto flagged_policy =
      static_cast<std::uint8_t>(static_cast<std::uint8_t>(policy) | (is_typed ? typed_flag : 0));
  writer.write(revision, memory_bytes_max, flagged_policy, denials_shown, slow_script_ms,
               static_cast<std::uint32_t>(std::ranges::count_if(users, is_wanted)));
  for (const auto& entry : users) {
    if (!is_wanted(entry)) continue;
    const auto rules = entry.second.rules();
    writer.write(entry.first, entry.second.since, static_cast<std::uint32_t>(rules.size()));
    for (const auto& rule : rules) writer.put_bytes(rule);
  }
  if (!is_typed) return;
  writer.write(keyspace_events, static_cast<std::uint32_t>(encodings.size()));
  for (const auto& [name, value] : encodings) writer.write(name, static_cast<std::uint64_t>(value));
}

std::optional<store_settings> store_settings::read(wire_reader& in) {
  store_settings settings;
  settings.users.clear();
  in.read(settings.revision, settings.memory_bytes_max);
  const auto flagged_policy = in.take<std::uint8_t>();
  settings.is_typed = (flagged_policy & typed_flag) != 0;
  settings.policy = static_cast<eviction>(flagged_policy & ~typed_flag);
  in.require(settings.policy <= eviction::ending_first);
  in.read(settings.denials_shown, settings.slow_script_ms);
  for (auto count = in.take_count(8); count > 0 && in.good(); --count) {
    auto& account = settings.users[in.take<std::string>()];
    in.read(account.since);
    for (auto rules = in.take_count(4); rules > 0 && in.good(); --rules)
      in.require(account.take_rule(in.take<std::string_view>()).empty());
  }
  if (settings.is_typed) {
    in.read(settings.keyspace_events);
    for (auto count = in.take_count(12); count > 0; --count) {
      auto& value = settings.encodings[in.take<std::string>()];
      value = static_cast<std::int64_t>(in.take<std::uint64_t>());
    }
  }
  return in.require(settings.users.contains(default_user)) ? std::optional{std::move(settings)}
                                                           : std::nullopt;
}

}  // namespace bulwark::kv
