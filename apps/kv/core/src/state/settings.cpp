// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/settings.hpp"

#include <algorithm>
#include <array>

namespace bulwark::kv {

namespace {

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
  writer.write(revision, memory_bytes_max, policy, denials_shown, slow_script_ms,
               static_cast<std::uint32_t>(std::ranges::count_if(users, is_wanted)));
  for (const auto& entry : users) {
    if (!is_wanted(entry)) continue;
    const auto rules = entry.second.rules();
    writer.write(entry.first, entry.second.since, static_cast<std::uint32_t>(rules.size()));
    for (const auto& rule : rules) writer.put_bytes(rule);
  }
}

std::optional<store_settings> store_settings::read(wire_reader& in) {
  store_settings settings;
  settings.users.clear();
  in.read(settings.revision, settings.memory_bytes_max);
  settings.policy = in.take_enum(eviction::ending_first);
  in.read(settings.denials_shown, settings.slow_script_ms);
  for (auto count = in.take_count(8); count > 0 && in.good(); --count) {
    auto& account = settings.users[in.take<std::string>()];
    in.read(account.since);
    for (auto rules = in.take_count(4); rules > 0 && in.good(); --rules)
      in.require(account.take_rule(in.take<std::string_view>()).empty());
  }
  return in.require(settings.users.contains(default_user)) ? std::optional{std::move(settings)}
                                                           : std::nullopt;
}

}  // namespace bulwark::kv
