// SPDX-License-Identifier: BSD-3-Clause
#include "host_reads.hpp"

#include <algorithm>
#include <iterator>

#include "core/rows/row_view.hpp"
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

due_timers find_timers(const table_reader& rows, const read_scope& scope, const read_rows& query) {
  due_timers found;
  if (query.finds_reminders) {
    found.reminders = rows.due(timer_list::reminders, scope.shards, query.now_ms);
    found.suspects = rows.due(timer_list::suspects, scope.shards, query.now_ms);
  }
  if (query.finds_expired) find_expired(rows, scope, query.now_ms, found);
  return found;
}

/// `attempt` runs each single read, and returns whether that has a result.
template <class Attempt>
cached_rows find_each(const table_reader& rows, const read_scope& scope, const read_rows& query,
                      const Attempt& attempt) {
  cached_rows result{.found = {scope.revision}};
  auto& found = result.found;
  for (std::size_t at = 0, bytes = 0; at < query.keys.size() && bytes < query.bytes_max; ++at)
    if (!attempt([&] { bytes += found.records.emplace_back(rows.record(query.keys[at])).size(); }))
      result.cold_keys.push_back(at);
  for (std::size_t at = 0, bytes = 0; at < query.requests.size() && bytes < query.bytes_max; ++at)
    if (!attempt([&] { bytes += found.requests.emplace_back(rows.request(query.requests[at])).size(); }))
      result.cold_requests.push_back(at);
  result.are_timers_cold = !attempt([&] { found.timers = find_timers(rows, scope, query); });
  return result;
}

}  // namespace

read_scope scope_of(const records& kept, const read_rows& query) {
  read_scope scope{kept.revision};
  if (query.finds_reminders || query.finds_expired) scope.shards = shards_of_host(kept, query.host);
  if (query.finds_expired) scope.clocks = clocks_of(kept, query.now_ms);
  return scope;
}

found_rows find_rows(const table_reader& rows, const read_scope& scope, const read_rows& query) {
  const auto insist = [](const auto& read) {
    read();
    return true;
  };
  return find_each(rows, scope, query, insist).found;
}

cached_rows find_cached_rows(const table_reader& rows, const read_scope& scope, const read_rows& query) {
  return find_each(rows, scope, query, [](const auto& read) {
    try {
      read();
      return true;
    } catch (const rows::not_cached&) {
      return false;
    } catch (const std::runtime_error&) {
      return false;
    }
  });
}

}  // namespace bulwark::consensus::keys
