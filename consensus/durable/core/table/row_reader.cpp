// SPDX-License-Identifier: BSD-3-Clause
#include "row_reader.hpp"

#include <array>

#include "core/data/data_rows.hpp"
#include "key_records.hpp"

namespace bulwark::consensus::keys {

namespace {

template <class Map>
std::optional<std::string> find_row(const Map& stored, const std::string& name) {
  const auto found = stored.find(name);
  return found == stored.end() ? std::nullopt : std::optional{found->second};
}

template <class Map>
void visit_map(const Map& stored, const rows::row_range& range, rows::direction order,
               const table_reader::row_visitor& visit) {
  auto begin = stored.lower_bound(range.from), end = stored.lower_bound(std::max(range.from, range.to));
  while (begin != end)
    if (const auto row = order == rows::direction::ascending ? begin++ : --end;
        !visit(row->first, row->second))
      return;
}

}  // namespace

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

std::vector<std::string> row_reader::due(timer_list list, migration::shard_mask shards,
                                         std::int64_t now_ms) const {
  using of_shard = row_index::of_shard;
  constexpr std::array lists{&of_shard::reminders, &of_shard::suspects, &of_shard::keys, &of_shard::requests,
                             &of_shard::receipts};
  const auto timers = lists.at(static_cast<std::size_t>(list));
  std::vector<std::string> names;
  for (std::uint32_t shard = 0; shard < shard_count; ++shard) {
    if (!migration::contains(shards, shard)) continue;
    for (const auto& [due_ms, name] : index_.shards[shard].*timers) {
      if (due_ms > now_ms || names.size() == timers_max) break;
      names.push_back(name);
    }
  }
  return names;
}

std::vector<request_change> row_reader::expired(timer_list list, migration::shard_mask shards,
                                                std::int64_t now_ms) const {
  std::vector<request_change> changes;
  for (const auto& id : due(list, shards, now_ms)) changes.push_back({id, summary_of(id, request(id))});
  return changes;
}

void row_reader::visit_keys(migration::shard_mask shards, const std::string& from,
                            const visitor& visit) const {
  using position = std::map<std::string, kept_key>::const_iterator;
  // Holds the next key of each shard, with the end of that shard.
  std::map<std::string_view, std::pair<position, position>> heads;
  const auto add_head = [&](position next, position end) {
    if (next != end) heads.emplace(next->first, std::pair{next, end});
  };
  for (std::uint32_t shard = 0; shard < shard_count; ++shard)
    if (const auto& keys = kept_.shards[shard].keys; migration::contains(shards, shard))
      add_head(keys.lower_bound(from), keys.end());
  while (!heads.empty()) {
    const auto [current, end] = heads.extract(heads.begin()).mapped();
    if (!visit(current->first, current->second)) return;
    add_head(std::next(current), end);
  }
}

void row_reader::visit_labelled(const std::string& label, migration::shard_mask shards,
                                const std::string& from, const visitor& visit) const {
  if (const auto keys = index_.by_label.find(label); keys != index_.by_label.end())
    visit_listed(keys->second, shards, from, visit);
}

void row_reader::visit_unfinished(std::uint32_t shard, const std::string& from, const visitor& visit) const {
  visit_listed(index_.shards[shard].unfinished, migration::all_shards, from, visit);
}

void row_reader::visit_listed(const std::set<std::string>& keys, migration::shard_mask shards,
                              const std::string& from, const visitor& visit) const {
  for (auto key = keys.lower_bound(from); key != keys.end(); ++key) {
    const auto shard = shard_of(*key);
    if (migration::contains(shards, shard) && !visit(*key, kept_.shards[shard].keys.at(*key))) return;
  }
}

std::optional<std::string> row_reader::entry(const std::string& name) const {
  return find_row(index_.entries, name);
}

std::optional<std::string> row_reader::element(const std::string& name) const {
  return find_row(kept_.shards[shard_of_element(name)].elements, name);
}

void row_reader::visit_entries(const rows::row_range& range, rows::direction order,
                               const row_visitor& visit) const {
  visit_map(index_.entries, range, order, visit);
}

void row_reader::visit_elements(const rows::row_range& range, rows::direction order,
                                const row_visitor& visit) const {
  visit_map(kept_.shards[shard_of_element(range.from)].elements, range, order, visit);
}

}  // namespace bulwark::consensus::keys
