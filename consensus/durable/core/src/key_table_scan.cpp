// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <iterator>

#include "bulwark/consensus/core/key_table.hpp"

void bulwark::consensus::key_scan::scan_reply::end_at(const std::string& last) {
  if (last.empty() || (!next.empty() && next < last)) return;
  next = last;
  std::erase_if(keys, [&](const scanned_key& found) { return found.key > next; });
  std::erase_if(in_doubt, [&](const key_in_doubt& found) { return found.key > next; });
}

namespace bulwark::consensus::keys {

namespace {

/// These limits bound the time and the reply of one query.
constexpr std::size_t visited_keys_max = 8192, scan_bytes_max = 1u << 20;

}  // namespace

key_scan::scan_reply key_table::answer(const key_scan::scan_query& query) const {
  kept.migration_progress.require_not_moved(query.shards);
  using position = std::map<std::string, kept_key>::const_iterator;
  // Holds the next matching key of each shard, with the end of that shard.
  std::map<std::string_view, std::pair<position, position>> heads;
  const auto add_head = [&](position next, position end) {
    if (next != end && next->first.starts_with(query.prefix))
      heads.emplace(next->first, std::pair{next, end});
  };
  for (std::uint32_t shard_id = 0; shard_id < shard_count; ++shard_id) {
    if (!migration::contains(query.shards, shard_id)) continue;
    const auto& keys = kept.shards[shard_id].keys;
    add_head(query.after < query.prefix ? keys.lower_bound(query.prefix) : keys.upper_bound(query.after),
             keys.end());
  }

  key_scan::scan_reply reply;
  const auto count_max = std::clamp<std::uint32_t>(query.count, 1, key_scan::page_size_max);
  for (std::size_t visited = 0, bytes = 0; !heads.empty(); ++visited) {
    if (reply.keys.size() == count_max || visited == visited_keys_max || bytes >= scan_bytes_max)
      return reply;
    const auto [current, end] = heads.extract(heads.begin()).mapped();
    add_head(std::next(current), end);
    const auto& [key, stored] = *current;
    reply.next = key;
    for (const auto& change : stored.extension().prepared) {
      reply.in_doubt.push_back({key, change.attempt.number});
      bytes += key.size();
    }
    key_scan::scanned_key found{key, stored.state, stored.alarms};
    std::erase_if(found.reminders, [](const alarm& pending) { return pending.name.empty(); });
    if (found.state.form.empty() && found.reminders.empty()) continue;
    // A state that was stored before schemas were recorded has the first schema that was.
    const auto& defaults = kept.defaults.states;
    if (found.state.schema == 0 && !defaults.empty() && defaults.front().form == found.state.form)
      found.state.schema = defaults.front().schema;
    kept.schemas.collect(found.state, reply.schemas);
    bytes += key.size() + stored.size();
    reply.keys.push_back(std::move(found));
  }
  reply.next.clear();
  return reply;
}

}  // namespace bulwark::consensus::keys
