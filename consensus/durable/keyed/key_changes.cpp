// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/key_changes.hpp"

#include <algorithm>

#include "bulwark/actors/core/plain_bytes.hpp"
#include "bulwark/actors/refuse.hpp"
#include "node/own_cluster.hpp"
#include "table_reads.hpp"

namespace bulwark {

namespace {

using consensus::key_data::feed_page, consensus::key_data::read_feed;
using consensus::keys::shard_count;

constexpr unsigned missed_changes_status = 410;
constexpr std::uint8_t feed_cursor_version = 1;

caf::error missed_changes(const std::string& cause) {
  return refuse(missed_changes_status, "changes after this cursor are gone, because " + cause +
                                           "; take a new cursor, and then copy all keys again");
}

std::string cursor_at(const std::vector<std::uint64_t>& positions) {
  std::string bytes(1, feed_cursor_version);
  plain_bytes::put(bytes, consensus::own_cluster::of_process().id_hash.load());
  for (const auto position : positions) plain_bytes::put(bytes, position);
  return consensus::keys::encode_cursor(bytes);
}

/// Returns nothing for the cursor of another cluster.
std::optional<std::vector<std::uint64_t>> positions_in(const std::string& cursor) {
  if (cursor.empty()) return std::vector<std::uint64_t>{};
  const auto bytes = consensus::keys::decode_cursor(cursor);
  if (bytes.size() != 1 + (1 + shard_count) * sizeof(std::uint64_t) || bytes.front() != feed_cursor_version)
    throw std::invalid_argument{
        "the cursor does not belong to a change feed; expected the `next` of the previous page"};
  std::vector<std::uint64_t> positions(shard_count);
  auto rest = std::string_view{bytes}.substr(1);
  std::uint64_t cluster = 0;
  plain_bytes::take(rest, cluster);
  if (cluster != consensus::own_cluster::of_process().id_hash) return std::nullopt;
  for (auto& position : positions) plain_bytes::take(rest, position);
  return positions;
}

change_page<packed> page_of_changes(std::vector<std::uint64_t> positions, feed_page found) {
  learn_schemas(found.schemas);
  if (positions.empty()) positions = found.ends;
  change_page<packed> page;
  auto changes = std::move(found.changes);
  for (auto& [position, key, state, time_ms] : changes) {
    positions[consensus::keys::shard_of(key)] = position;
    page.changes.push_back(
        {std::move(key), state.form.empty() ? std::nullopt : std::optional{std::move(state)}, position,
         std::chrono::sys_time<std::chrono::milliseconds>{std::chrono::milliseconds{time_ms}}});
  }
  page.next = cursor_at(positions);
  page.has_more = positions != found.ends;
  return page;
}

later<change_page<packed>> read_built_feed(const caf::actor& table, const read_feed& query,
                                           std::uint32_t waits) {
  const auto finish = [=](feed_page found) -> later<change_page<packed>> {
    if (found.unbuilt != 0)
      return consensus::keys::wait_for_build("the change feed", found.unbuilt, waits).then([=] {
        return read_built_feed(table, query, waits + 1);
      });
    if (found.lost == 0) return page_of_changes(query.after, std::move(found));
    return missed_changes("it is older than the retention, or the feed was off or restored since");
  };
  return consensus::keys::read_table(table, query).then(finish).reads_only();
}

}  // namespace

bool has_missed_changes(const caf::error& error) {
  const auto refusal = detail::refusal_in(error);
  return refusal && refusal->first == missed_changes_status;
}

later<change_page<packed>> detail::read_packed_changes(const services& names, const std::string& service,
                                                       const change_options& options) {
  const auto read = [=](const consensus::keys::service_table& found) -> later<change_page<packed>> {
    consensus::keys::require_page_size(options.limit);
    if (std::ranges::none_of(found.declared->indexes, &consensus::keys::index_definition::is_feed))
      throw std::invalid_argument{"the keyed service " + service +
                                  " has no change feed; set keyed_options::change_retention"};
    auto positions = positions_in(options.after);
    if (!positions) return missed_changes("it is from another cluster, or from before a restore");
    return read_built_feed(found.table, {*std::move(positions), options.limit}, 0);
  };
  return consensus::keys::with_service(names, service, "a change feed", read)
      .within(consensus::keys::table_read_timeout)
      .reads_only();
}

}  // namespace bulwark
