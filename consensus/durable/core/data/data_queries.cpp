// SPDX-License-Identifier: BSD-3-Clause
#include "data_queries.hpp"

#include <algorithm>

#include "catalog_rules.hpp"
#include "core/table/first_schema.hpp"
#include "data_rows.hpp"

namespace bulwark::consensus::keys {

namespace {

/// These limits bound the time and the reply of one query.
constexpr std::size_t visited_entries_max = 65'536, entries_in_doubt_max = 1024;
constexpr std::size_t reply_bytes_max = 1u << 20, measured_bytes_max = 8u << 20;

rows::direction direction_of(bool is_descending) {
  return is_descending ? rows::direction::descending : rows::direction::ascending;
}

class entry_search {
 public:
  entry_search(const table_reader& rows, const key_data::find_entries& query) : rows_{rows}, query_{query} {}

  key_data::found_entries run() && {
    rows_.visit_entries({query_.from, query_.to}, direction_of(query_.is_descending),
                        std::bind_front(&entry_search::visit, this));
    return std::move(found_);
  }

 private:
  bool visit(std::string_view name, std::string_view value) {
    const auto row = entry_row::decode(name, value);
    const bool is_own = migration::contains(query_.shards, row.shard);
    if (++visited_ > visited_entries_max || (is_own && is_full())) {
      found_.ends.push_back({query_.shards, std::move(last_)});
      return false;
    }
    if (!is_full()) last_ = name;
    if (is_own) add(name, row);
    return true;
  }

  [[nodiscard]] bool is_full() const {
    return found_.entries.size() >= std::clamp<std::uint32_t>(query_.count, 1, key_data::page_size_max) ||
           bytes_ >= reply_bytes_max || found_.in_doubt.size() >= entries_in_doubt_max;
  }

  void add(std::string_view name, const entry_row& row) {
    using key_data::search_kind;
    const bool is_match = row.state != entry_state::arriving;
    if (is_match) ++found_.total;
    if (query_.kind == search_kind::total && row.state == entry_state::current) return;
    key_data::found_entry entry{std::string{name}, std::string{row.key}, row.state};
    if (query_.kind != search_kind::rows) {
      auto stored = rows_.record(entry.key);
      if (stored.entries.empty()) throw rows::damaged_row{"an index lists a key that has no entries"};
      for (const auto& change : stored.extension().prepared)
        found_.in_doubt.push_back({entry.row, entry.key, change.attempt.number});
      if (query_.kind == search_kind::total || !is_match) return;
      entry.value = std::move(stored.state);
    } else if (row.state == entry_state::arriving) {
      entry.claiming_attempt = rows_.record(entry.key).extension().claiming_attempt;
    }
    bytes_ += entry.row.size() + entry.key.size() + entry.value.size();
    found_.entries.push_back(std::move(entry));
  }

  const table_reader& rows_;
  const key_data::find_entries& query_;
  key_data::found_entries found_;
  std::string last_;
  std::size_t visited_ = 0, bytes_ = 0;
};

void add_elements(const table_reader& rows, const key_data::read_elements& query, const collection& header,
                  key_data::element_page& page) {
  const auto name_at = [&](std::int64_t position) {
    return element_name{query.key, header.generation, position}.encode();
  };
  std::size_t bytes = 0;
  const auto add = [&](std::int64_t position, std::string_view value) {
    auto& element = page.elements.emplace_back(decode_element(position, value));
    bytes += element.bytes;
    if (!query.with_values) element.value = {};
  };
  for (const auto position : query.positions)
    if (const auto value = rows.element(name_at(position))) add(position, *value);
  if (!query.positions.empty() || query.count == 0) return;

  // The collection's own bounds keep the cursor from passing the rows that a retention has erased.
  const rows::row_range range{name_at(std::max(query.lowest, header.first)),
                              name_at(std::min(query.highest, header.last)) + '\0'};
  rows.visit_elements(
      range, direction_of(query.is_descending), [&](std::string_view name, std::string_view value) {
        page.has_more = page.elements.size() >= std::min(query.count, key_data::page_size_max) ||
                        bytes >= (query.with_values ? reply_bytes_max : measured_bytes_max);
        if (!page.has_more) add(element_name::decode(name).value().position, value);
        return !page.has_more;
      });
}

}  // namespace

table_query<key_data::found_entries> prepare(const records& kept, const key_data::find_entries& query) {
  kept.migration_progress.require_not_moved(query.shards);
  const auto* const index = find_live_index(kept.catalog, query.index);
  const auto unbuilt = query.shards & ~(index ? index->built : 0);
  if (unbuilt != 0 && query.kind != key_data::search_kind::rows)
    return [unbuilt, problem = index ? index->problem : ""](const table_reader&) {
      return key_data::found_entries{.unbuilt = unbuilt, .problem = problem};
    };
  return [query, unbuilt, schemas = kept.schemas,
          first = first_schema{kept.defaults.states}](const table_reader& rows) {
    auto found = entry_search{rows, query}.run();
    found.unbuilt = unbuilt;
    std::uint64_t last_schema = 0;
    for (auto& entry : found.entries) {
      entry.value.schema = first.schema_of(entry.value);
      if (std::exchange(last_schema, entry.value.schema) != entry.value.schema)
        schemas.collect(entry.value, found.schemas);
    }
    return found;
  };
}

table_query<key_data::element_page> prepare(const records& kept, const key_data::read_elements& query) {
  kept.migration_progress.require_not_moved(migration::mask_of(shard_of(query.key)));
  return [query, schemas = query.with_values ? kept.schemas : schema_store{}](const table_reader& rows) {
    const auto stored = rows.record(query.key);
    key_data::element_page page;
    for (const auto& change : stored.extension().prepared) page.prepared_attempt = change.attempt.number;
    const bool lists_all = query.name.empty() && query.generation == 0;
    for (const auto& header : stored.extension().collections)
      if (lists_all || (header.kind == query.kind && header.name == query.name &&
                        (query.generation == 0 || header.generation == query.generation)))
        page.collections.push_back(header);
    if (!lists_all && !page.collections.empty()) add_elements(rows, query, page.collections.front(), page);
    for (const auto& element : page.elements) schemas.collect(element.value, page.schemas);
    return page;
  };
}

}  // namespace bulwark::consensus::keys
