// SPDX-License-Identifier: BSD-3-Clause
#include "disk_reader.hpp"

#include "core/data/data_rows.hpp"
#include "core/table/key_records.hpp"
#include "row_values.hpp"

namespace bulwark::consensus::keys {

kept_key disk_reader::record(const std::string& key) const {
  const shard_names names{table_, shard_of(key)};
  if (const auto value = source_.get(names.of(row_kind::record, key))) return decode_record(*value);
  if (const auto value = source_.get(names.of(row_kind::reset, key)))
    return {.default_version = decode_number(*value)};
  return {};
}

request_record disk_reader::request(const std::string& id) const {
  const auto value = source_.get(shard_names{table_, shard_of_record(id)}.of(row_kind::request, id));
  return value ? decode_request(*value) : request_record{};
}

std::vector<std::string> disk_reader::due(timer_list list, migration::shard_mask shards,
                                          std::int64_t now_ms) const {
  std::vector<std::string> names;
  visit_due(list, shards, now_ms,
            [&](const timer_entry& timer, std::string_view) { names.emplace_back(timer.name); });
  return names;
}

std::vector<request_change> disk_reader::expired(timer_list list, migration::shard_mask shards,
                                                 std::int64_t now_ms) const {
  std::vector<request_change> changes;
  visit_due(list, shards, now_ms, [&](const timer_entry& timer, std::string_view size) {
    changes.push_back({std::string{timer.name}, {decode_number(size), timer.due_ms}});
  });
  return changes;
}

void disk_reader::visit_due(timer_list list, migration::shard_mask shards, std::int64_t now_ms,
                            const timer_visitor& visit) const {
  std::size_t visited = 0;
  for (std::uint32_t shard = 0; shard < shard_count && visited < timers_max; ++shard) {
    if (!migration::contains(shards, shard)) continue;
    const auto floor = floors_.floor({shard, list});
    if (!floor || (!floor->empty() && timer_entry::decode(*floor).due_ms > now_ms)) continue;
    const auto prefix = shard_names{table_, shard}.timers(list);
    timer_floors::bound first;
    for (const auto timers = source_.scan(names_from(prefix, *floor)); visited < timers_max && timers->next();
         ++visited) {
      const auto entry = timers->name().substr(prefix.size());
      if (!first) first = entry;
      const auto timer = timer_entry::decode(entry);
      if (timer.due_ms > now_ms) break;
      visit(timer, timers->value());
    }
    floors_.on_searched({shard, list}, first, additions_);
  }
}

void disk_reader::visit_keys(migration::shard_mask shards, const std::string& from,
                             const visitor& visit) const {
  const auto prefix_in = [](const shard_names& names) { return names.of(row_kind::record); };
  merge_shards(shards, prefix_in, from, [&](const std::string& key, std::string_view value) {
    return visit(key, decode_record(value));
  });
}

void disk_reader::visit_labelled(const std::string& label, migration::shard_mask shards,
                                 const std::string& from, const visitor& visit) const {
  const auto prefix_in = [&](const shard_names& names) { return names.labelled(label); };
  merge_shards(shards, prefix_in, from, with_records(visit));
}

void disk_reader::visit_unfinished(std::uint32_t shard, const std::string& from, const visitor& visit) const {
  const auto prefix_in = [](const shard_names& names) { return names.of(row_kind::unfinished); };
  merge_shards(migration::mask_of(shard), prefix_in, from, with_records(visit));
}

void disk_reader::merge_shards(migration::shard_mask shards, const prefix_choice& prefix_in,
                               const std::string& from, const key_visitor& visit) const {
  const auto prefix_bytes = prefix_in({table_, 0}).size();
  std::map<std::string, std::unique_ptr<rows::row_cursor>> by_next_key;
  const auto advance = [&](std::unique_ptr<rows::row_cursor> cursor) {
    if (!cursor->next()) return;
    const auto key = cursor->name().substr(prefix_bytes);
    by_next_key.emplace(key, std::move(cursor));
  };
  for (std::uint32_t shard = 0; shard < shard_count; ++shard)
    if (migration::contains(shards, shard))
      advance(source_.scan(names_from(prefix_in({table_, shard}), from)));
  while (!by_next_key.empty()) {
    const auto first = by_next_key.extract(by_next_key.begin());
    if (!visit(first.key(), first.mapped()->value())) return;
    advance(std::move(first.mapped()));
  }
}

disk_reader::key_visitor disk_reader::with_records(const visitor& visit) const {
  return [this, &visit](const std::string& key, std::string_view) {
    const auto stored = record(key);
    if (is_blank(stored))
      throw rows::damaged_row{"an index of a keyed service lists a key that has no record"};
    return visit(key, stored);
  };
}

std::optional<std::string> disk_reader::entry(const std::string& name) const {
  return source_.get(entries_prefix(table_) + name);
}

std::optional<std::string> disk_reader::element(const std::string& name) const {
  return source_.get(elements_prefix(name) + name);
}

void disk_reader::visit_entries(const rows::row_range& range, rows::direction order,
                                const row_visitor& visit) const {
  visit_under(entries_prefix(table_), range, order, visit);
}

void disk_reader::visit_elements(const rows::row_range& range, rows::direction order,
                                 const row_visitor& visit) const {
  visit_under(elements_prefix(range.from), range, order, visit);
}

void disk_reader::visit_under(const std::string& prefix, const rows::row_range& range, rows::direction order,
                              const row_visitor& visit) const {
  for (const auto rest = source_.open({prefix + range.from, prefix + range.to}, order); rest->next();)
    if (!visit(rest->name().substr(prefix.size()), rest->value())) return;
}

std::string disk_reader::elements_prefix(std::string_view name) const {
  return shard_names{table_, shard_of_element(name)}.of(row_kind::element);
}

}  // namespace bulwark::consensus::keys
