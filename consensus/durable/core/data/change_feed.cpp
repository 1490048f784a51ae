// SPDX-License-Identifier: BSD-3-Clause
#include "change_feed.hpp"

#include <algorithm>
#include <numeric>

#include "catalog_rules.hpp"
#include "data_rows.hpp"

namespace bulwark::consensus::keys {

namespace {

constexpr std::size_t feed_page_bytes_max = 1u << 20;

std::uint64_t feed_position_at(std::int64_t time_ms) {
  constexpr std::uint64_t positions_per_ms = 1000;
  constexpr std::int64_t time_ms_max = std::int64_t{1} << 52;
  return positions_per_ms * static_cast<std::uint64_t>(std::clamp<std::int64_t>(time_ms, 0, time_ms_max));
}

std::uint64_t next_feed_position(const records& kept, const feed_bounds& feed) {
  return std::max({feed.last + 1, feed.dropped_below, feed_position_at(kept.last_clock_ms)});
}

void drop_changes_below(records& kept, table_writer& rows, std::uint32_t shard, std::uint64_t position) {
  auto& feed = kept.shards[shard].feed;
  rows.drop_changes(shard, std::exchange(feed.dropped_below, position), position);
}

/// Adds the changes that follow `position`. Returns false if the first of them is gone.
bool read_shard_feed(const table_reader& rows, std::uint32_t shard, const feed_bounds& feed,
                     std::uint64_t position, const std::function<bool(key_data::feed_entry)>& add) {
  if (position > feed.last) return false;
  const auto start = position;
  const rows::row_range range{feed_name(shard, std::max(position + 1, feed.dropped_below)),
                              feed_name(shard, feed.last + 1)};
  rows.visit_elements(range, rows::direction::ascending, [&](std::string_view name, std::string_view value) {
    auto row = feed_row::decode(name, value);
    if (row.previous != position) return false;
    position = row.change.position;
    return add(std::move(row.change));
  });
  return position != start;
}

}  // namespace

void store_change(records& kept, table_writer& rows, const record_change& change) {
  rows.write(change);
  for (const auto& element : change.elements)
    rows.write_element(element_name{change.key, element.generation, element.position}.encode(),
                       element.value.form.empty() ? "" : encode_element(element));
  if (!change.is_in_feed) return;
  const auto shard = shard_of(change.key);
  auto& feed = kept.shards[shard].feed;
  const auto position = next_feed_position(kept, feed);
  const feed_row row{std::exchange(feed.last, position),
                     {position, change.key, change.what.state, kept.last_clock_ms}};
  rows.write_element(feed_name(shard, position), row.encode());
}

void restart_feed(records& kept, table_writer& rows, migration::shard_mask shards) {
  for (std::uint32_t shard = 0; shard < shard_count; ++shard) {
    if (!migration::contains(shards, shard)) continue;
    auto& feed = kept.shards[shard].feed;
    feed.last = next_feed_position(kept, feed);
    drop_changes_below(kept, rows, shard, feed.last + 1);
  }
}

void trim_feed(records& kept, table_writer& rows, migration::shard_mask shards) {
  constexpr std::int64_t steps_per_retention = 8;
  const auto* const index = find_feed(kept.catalog);
  if (!index) return;
  const auto retention_ms = index->definition.feed_retention_ms;
  const auto cutoff = feed_position_at(kept.last_clock_ms - retention_ms);
  for (std::uint32_t shard = 0; shard < shard_count; ++shard) {
    const auto& feed = kept.shards[shard].feed;
    if (migration::contains(shards, shard) && feed.last >= feed.dropped_below &&
        cutoff > feed.dropped_below + feed_position_at(retention_ms / steps_per_retention))
      drop_changes_below(kept, rows, shard, std::min(cutoff, feed.last + 1));
  }
}

table_query<key_data::feed_page> prepare(const records& kept, const key_data::read_feed& query) {
  kept.migration_progress.require_not_moved(query.shards);
  const auto* const index = find_feed(kept.catalog);
  key_data::feed_page empty{.ends = std::vector<std::uint64_t>(shard_count),
                            .unbuilt = query.shards & ~(index ? index->built : 0)};
  std::vector<std::pair<std::uint32_t, feed_bounds>> changed;
  for (std::uint32_t shard = 0; shard < shard_count; ++shard) {
    if (!migration::contains(query.shards, shard) || empty.unbuilt != 0) continue;
    empty.ends[shard] = kept.shards[shard].feed.last;
    if (query.after.size() == shard_count && query.after[shard] != empty.ends[shard])
      changed.emplace_back(shard, kept.shards[shard].feed);
  }
  // The shard that the reader has neglected longest comes first.
  std::ranges::stable_sort(changed, {}, [&](const auto& entry) { return query.after[entry.first]; });

  return [query, empty, changed, schemas = kept.schemas](const table_reader& rows) {
    auto page = empty;
    std::size_t bytes = 0;
    const auto has_room = [&] {
      return page.changes.size() < std::clamp<std::uint32_t>(query.count, 1, key_data::page_size_max) &&
             bytes < feed_page_bytes_max;
    };
    const auto add = [&](key_data::feed_entry change) {
      bytes += change.key.size() + change.state.size();
      schemas.collect(change.state, page.schemas);
      page.changes.push_back(std::move(change));
      return has_room();
    };
    for (const auto& [shard, feed] : changed)
      if (has_room() && !read_shard_feed(rows, shard, feed, query.after[shard], add))
        page.lost |= migration::mask_of(shard);
    return page;
  };
}

}  // namespace bulwark::consensus::keys
