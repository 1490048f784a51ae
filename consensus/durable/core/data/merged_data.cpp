// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <map>

#include "data_queries.hpp"

namespace bulwark::consensus::keys {

namespace {

template <class Item>
void append_all(std::vector<Item>& target, const std::vector<Item>& source) {
  target.insert(target.end(), source.begin(), source.end());
}

void add_missing_schemas(std::vector<std::string>& target, const std::vector<std::string>& source) {
  for (const auto& schema : source)
    if (!std::ranges::contains(target, schema)) target.push_back(schema);
}

/// The page ends where the first table has stopped, because that table's later entries are missing.
void cut_to_one_page(const key_data::find_entries& query, key_data::found_entries& merged) {
  const auto comes_before = [&](const std::string& left, const std::string& right) {
    return query.is_descending ? right < left : left < right;
  };
  std::ranges::sort(merged.entries, comes_before, &key_data::found_entry::row);
  const auto count_max = std::clamp<std::uint32_t>(query.count, 1, key_data::page_size_max);
  if (merged.entries.size() > count_max) merged.ends.push_back({0, merged.entries[count_max - 1].row});
  if (merged.ends.empty()) return;
  const auto last = std::ranges::min_element(merged.ends, comes_before, &key_data::search_end::row)->row;
  std::erase_if(merged.entries, [&](const auto& entry) { return comes_before(last, entry.row); });
  std::erase_if(merged.in_doubt, [&](const auto& entry) { return comes_before(last, entry.row); });
  merged.ends = {{query.shards, last}};
}

}  // namespace

key_data::index_report merge_reports(const std::vector<key_data::index_report>& replies) {
  key_data::index_report merged;
  std::map<std::uint32_t, stored_index> by_id;
  for (const auto& reply : replies) {
    merged.shards |= reply.shards;
    for (const auto& index : reply.indexes) {
      auto& total = by_id.try_emplace(index.definition.id, index).first->second;
      total.is_removed = total.is_removed && index.is_removed;
    }
  }
  for (auto& [id, total] : by_id) {
    total.built = 0;
    total.problem.clear();
    total.has_no_duplicates = true;
    for (const auto& reply : replies) {
      const auto own =
          std::ranges::find(reply.indexes, id, [](const stored_index& index) { return index.definition.id; });
      const bool is_missing = own == reply.indexes.end();
      total.has_no_duplicates = total.has_no_duplicates && !is_missing && own->has_no_duplicates;
      if (is_missing && total.is_removed) total.built |= reply.shards;
      if (is_missing || own->is_removed != total.is_removed) continue;
      total.built |= own->built & reply.shards;
      if (!own->problem.empty()) total.problem = own->problem;
    }
    merged.indexes.push_back(std::move(total));
  }
  return merged;
}

key_data::found_entries merge_replies(const key_data::find_entries& query,
                                      const std::vector<key_data::found_entries>& replies) {
  key_data::found_entries merged;
  for (const auto& reply : replies) {
    append_all(merged.entries, reply.entries);
    append_all(merged.ends, reply.ends);
    append_all(merged.in_doubt, reply.in_doubt);
    add_missing_schemas(merged.schemas, reply.schemas);
    merged.total += reply.total;
    merged.unbuilt |= reply.unbuilt;
    if (!reply.problem.empty()) merged.problem = reply.problem;
  }
  if (query.kind != key_data::search_kind::total) cut_to_one_page(query, merged);
  return merged;
}

key_data::element_page merge_replies(const key_data::read_elements& /*query*/,
                                     const std::vector<key_data::element_page>& replies) {
  return replies.empty() ? key_data::element_page{} : replies.front();
}

key_data::checked_rows merge_replies(const key_data::check_rows& /*query*/,
                                     const std::vector<key_data::checked_rows>& replies) {
  key_data::checked_rows merged;
  for (const auto& reply : replies) {
    merged.checked += reply.checked;
    append_all(merged.findings, reply.findings);
    append_all(merged.ends, reply.ends);
  }
  return merged;
}

key_data::feed_page merge_replies(const key_data::read_feed& query,
                                  const std::vector<key_data::feed_page>& replies) {
  key_data::feed_page merged{.ends = std::vector<std::uint64_t>(shard_count)};
  for (const auto& reply : replies) {
    append_all(merged.changes, reply.changes);
    add_missing_schemas(merged.schemas, reply.schemas);
    merged.lost |= reply.lost;
    merged.unbuilt |= reply.unbuilt;
    for (std::size_t shard = 0; shard < std::min<std::size_t>(reply.ends.size(), shard_count); ++shard)
      merged.ends[shard] |= reply.ends[shard];
  }
  std::ranges::stable_sort(merged.changes, {}, &key_data::feed_entry::position);
  merged.changes.resize(
      std::min<std::size_t>(merged.changes.size(), std::max<std::uint32_t>(query.count, 1)));
  return merged;
}

}  // namespace bulwark::consensus::keys
