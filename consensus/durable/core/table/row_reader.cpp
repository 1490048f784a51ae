// SPDX-License-Identifier: BSD-3-Clause
#include "row_reader.hpp"

#include <algorithm>

#include "key_records.hpp"

namespace bulwark::consensus::keys {

kept_key row_reader::record(const std::string& key) const {
  const auto& keys = kept_.shards[shard_of(key)].keys;
  if (const auto found = keys.find(key); found != keys.end()) return found->second;
  const auto& reset_keys = kept_.defaults.reset_keys;
  if (const auto found = reset_keys.find(key); found != reset_keys.end())
    return {.default_version = found->second};
  return {};
}

request_record row_reader::request(const std::string& id) const {
  const auto& entries = (is_receipt_name(id) ? kept_.receipts : kept_.requests).entries;
  const auto found = entries.find(id);
  return found == entries.end() ? request_record{} : found->second;
}

std::vector<std::string> row_reader::due(row_index::timers row_index::of_shard::*kind, std::uint64_t host,
                                         std::int64_t now_ms) const {
  std::vector<std::string> names;
  for (std::uint32_t shard = 0; shard < shard_count; ++shard) {
    if (kept_.shards[shard].owner.host != host) continue;
    for (const auto& [due_ms, name] : index_.shards[shard].*kind) {
      if (due_ms > now_ms || names.size() == timers_max) break;
      names.push_back(name);
    }
  }
  return names;
}

found_rows row_reader::read(const read_rows& query) const {
  found_rows found{kept_.revision};
  std::size_t bytes = 0;
  for (auto key = query.keys.begin(); key != query.keys.end() && bytes < query.bytes_max; ++key)
    bytes += found.records.emplace_back(record(*key)).size();
  bytes = 0;
  for (auto id = query.requests.begin(); id != query.requests.end() && bytes < query.bytes_max; ++id)
    bytes += found.requests.emplace_back(request(*id)).size();
  if (query.finds_reminders) {
    found.timers.reminders = due(&row_index::of_shard::reminders, query.host, query.now_ms);
    found.timers.suspects = due(&row_index::of_shard::suspects, query.host, query.now_ms);
  }
  if (query.finds_expired) find_expired(query, found.timers);
  return found;
}

void row_reader::find_expired(const read_rows& query, due_timers& found) const {
  const auto clocks = clocks_of(kept_, query.now_ms);
  found.expired_keys = due(&row_index::of_shard::keys, query.host, clocks.keys_ms);
  const auto add = [&](const std::vector<std::string>& ids) {
    for (const auto& id : ids) found.expired_requests.push_back({id, summary_of(id, request(id))});
  };
  add(due(&row_index::of_shard::requests, query.host, std::min(query.now_ms, clocks.requests_ms)));
  add(due(&row_index::of_shard::receipts, query.host, clocks.receipts_ms));
  found.has_more_expired = std::max(found.expired_keys.size(), found.expired_requests.size()) >= timers_max;
}

}  // namespace bulwark::consensus::keys
