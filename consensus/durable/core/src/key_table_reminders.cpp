// SPDX-License-Identifier: BSD-3-Clause
// Decides which reminders run, and finds those that crash their process.

#include <algorithm>

#include "bulwark/consensus/core/crash_policy.hpp"
#include "bulwark/consensus/core/key_table.hpp"

namespace bulwark::consensus::keys {
namespace {

constexpr std::size_t due_keys_max = 1024;  ///< The limit applies to one view.

}  // namespace

std::vector<std::string> key_table::due_keys(const std::vector<index::schedule>& schedules,
                                             std::uint64_t host, std::int64_t now_ms) const {
  std::vector<std::string> keys;
  for (std::uint32_t shard = 0; shard < shard_count; ++shard) {
    if (kept.shards[shard].owner.host != host) continue;
    for (const auto& [due_ms, key] : schedules[shard]) {
      if (due_ms > now_ms || keys.size() == due_keys_max) break;
      keys.push_back(key);
    }
  }
  return keys;
}

void key_table::choose_suspect(const exchange& command) {
  if (!kept.hosts.contains(command.host.id)) return;
  auto& isolated_key = kept.hosts.at(command.host.id).isolated_key;
  std::vector<std::string> suspects;
  if (command.may_isolate) suspects = due_keys(indexed().suspects, command.host.id, command.now_ms);
  if (suspects.empty())
    isolated_key.clear();
  else if (std::ranges::count(suspects, isolated_key) == 0)
    isolated_key = suspects.front();
}

/// A host only runs the reminders that its last view named, so those need no write of their own when they
/// start.
void key_table::blame_reminders(std::uint64_t lost_host, std::int64_t now_ms) {
  if (!kept.hosts.contains(lost_host)) return;
  const auto& host = kept.hosts.at(lost_host);
  auto keys = due_keys(indexed().alarms, lost_host, host.now_ms);
  if (!host.isolated_key.empty()) keys.push_back(host.isolated_key);
  for (const auto& key : keys) {
    auto stored = load(key);
    auto reminder = stored.alarms.front();
    if (reminder.name.empty()) continue;  // This is the host's own timer, which runs no handler.
    stored.alarms.erase(stored.alarms.begin());
    ++reminder.crashes;
    if (reminder.crashes >= crash_policy::dead_letter_after) {
      kept.dead_reminders[scoped_name(key, reminder.name)] = {key, reminder.name, now_ms};
    } else {
      if (crash_policy::is_suspect(reminder.crashes))
        reminder.due_ms = now_ms + crash_policy::delay_ms(reminder.crashes);
      stored.alarms.insert(std::ranges::lower_bound(stored.alarms, reminder.due_ms, {}, &alarm::due_ms),
                           reminder);
    }
    store({key, stored});
  }
}

bool key_table::apply(const delete_dead_reminder& command) {
  kept.migration_progress.require_served(shard_of(command.key));
  return kept.dead_reminders.erase(scoped_name(command.key, command.name)) > 0;
}

dead_reminder_page key_table::answer(const list_dead_reminders& query) const {
  kept.migration_progress.require_not_moved(query.shards);
  dead_reminder_page page;
  auto next = kept.dead_reminders.lower_bound(scoped_name(query.key, query.name));
  for (; next != kept.dead_reminders.end() && page.reminders.size() < dead_reminders_per_page; ++next)
    if (migration::contains(query.shards, shard_of(next->second.key))) page.reminders.push_back(next->second);
  return page;
}

}  // namespace bulwark::consensus::keys
