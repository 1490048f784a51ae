// SPDX-License-Identifier: BSD-3-Clause
#include "host_reads.hpp"

#include <algorithm>
#include <iterator>

#include "key_records.hpp"
#include "shard_grants.hpp"

namespace bulwark::consensus::keys {

namespace {

void find_expired(const table_reader& rows, const read_scope& scope, std::int64_t now_ms, due_timers& found) {
  found.expired_keys = rows.due(timer_list::keys, scope.shards, scope.clocks.keys_ms);
  found.expired_requests =
      rows.expired(timer_list::requests, scope.shards, std::min(now_ms, scope.clocks.requests_ms));
  std::ranges::move(rows.expired(timer_list::receipts, scope.shards, scope.clocks.receipts_ms),
                    std::back_inserter(found.expired_requests));
  found.has_more_expired =
      std::max(found.expired_keys.size(), found.expired_requests.size()) >= table_reader::timers_max;
}

}  // namespace

read_scope scope_of(const records& kept, const read_rows& query) {
  read_scope scope{kept.revision};
  if (query.finds_reminders || query.finds_expired) scope.shards = shards_of_host(kept, query.host);
  if (query.finds_expired) scope.clocks = clocks_of(kept, query.now_ms);
  return scope;
}

found_rows find_rows(const table_reader& rows, const read_scope& scope, const read_rows& query) {
  found_rows found{scope.revision};
  std::size_t bytes = 0;
  for (auto key = query.keys.begin(); key != query.keys.end() && bytes < query.bytes_max; ++key)
    bytes += found.records.emplace_back(rows.record(*key)).size();
  bytes = 0;
  for (auto id = query.requests.begin(); id != query.requests.end() && bytes < query.bytes_max; ++id)
    bytes += found.requests.emplace_back(rows.request(*id)).size();
  if (query.finds_reminders) {
    found.timers.reminders = rows.due(timer_list::reminders, scope.shards, query.now_ms);
    found.timers.suspects = rows.due(timer_list::suspects, scope.shards, query.now_ms);
  }
  if (query.finds_expired) find_expired(rows, scope, query.now_ms, found.timers);
  return found;
}

}  // namespace bulwark::consensus::keys
