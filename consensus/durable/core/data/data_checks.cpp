// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <bit>

#include "catalog_rules.hpp"
#include "data_queries.hpp"
#include "data_rows.hpp"
#include "record_indexer.hpp"

namespace bulwark::consensus::keys {

namespace {

/// These limits bound the time of one check, and the keys that a host then loads at once.
constexpr std::size_t checked_rows_max = 4096, checked_bytes_max = 8u << 20, findings_max = 256;
/// A larger collection is not counted, because that would take too long.
constexpr std::uint64_t counted_elements_max = 1000;

class row_check {
 public:
  row_check(const table_reader& rows, const key_data::check_rows& query, const index_catalog& catalog)
      : rows_{rows}, query_{query}, catalog_{catalog}, indexer_{live_definitions(catalog)} {}

  key_data::checked_rows run() && {
    using key_data::check_kind;
    const auto from = query_.after.empty() ? "" : query_.after + '\0';
    if (query_.kind == check_kind::entries) {
      rows_.visit_entries({from, "\xff"}, rows::direction::ascending, [this](auto name, auto value) {
        return goes_on(name, 0, [&] { check_entry(entry_row::decode(name, value)); });
      });
    } else if (query_.kind == check_kind::elements) {
      // The feed comes before the elements of all keys.
      const auto shard = static_cast<char>(std::countr_zero(query_.shards) % shard_count);
      rows_.visit_elements(
          {std::max(from, std::string{shard, '\1'}), std::string(1, static_cast<char>(shard + 1))},
          rows::direction::ascending, [this](auto name, auto value) {
            return goes_on(name, value.size(), [&] { check_element(element_name::decode(name).value()); });
          });
    } else {
      rows_.visit_keys(query_.shards, from, [this](const std::string& key, const kept_key& stored) {
        return goes_on(key, stored.size(), [&] { check_key(key, stored); });
      });
    }
    result_.catalog_version = catalog_.version;
    return std::move(result_);
  }

 private:
  bool goes_on(std::string_view name, std::size_t size, const auto& check) {
    if (visited_ >= checked_rows_max || bytes_ >= checked_bytes_max ||
        result_.findings.size() >= findings_max) {
      result_.ends.push_back({query_.shards, std::move(last_)});
      return false;
    }
    ++visited_;
    bytes_ += size;
    last_ = name;
    check();
    return true;
  }

  void report(std::string_view key, std::string text) {
    result_.findings.push_back({std::string{key}, std::move(text)});
  }

  void check_key(const std::string& key, const kept_key& stored) {
    ++result_.checked;
    if (query_.kind == key_data::check_kind::records) {
      check_listed_entries(key, stored);
      for (const auto& header : stored.extension().collections) check_collection(key, header);
    } else if (!stored.extension().prepared.empty() || stored.entries != indexer_.entries_of(stored) ||
               !indexer_.list(stored.state).problems.empty()) {
      report(key, {});
    }
  }

  void check_listed_entries(const std::string& key, const kept_key& stored) {
    const auto is_being_built = [&](const index_entry& entry) {
      return std::ranges::any_of(catalog_.indexes, [&](const stored_index& index) {
        return index.definition.id == index_of_entry(entry.name) &&
               !migration::contains(index.built, shard_of(key));
      });
    };
    auto listed = stored.entries, expected = indexer_.entries_of(stored);
    std::erase_if(listed, is_being_built);
    std::erase_if(expected, is_being_built);
    if (listed != expected) report(key, "its index entries do not match its state");
    write_entry_changes(key, {}, stored.entries, [&](const std::string& name, std::string_view value) {
      ++visited_;
      if (rows_.entry(name) != value) report(key, "an index lacks one of its entries");
    });
  }

  void check_collection(const std::string& key, const collection& header) {
    if (header.count > counted_elements_max || header.bytes > checked_bytes_max) return;
    std::uint64_t count = 0, bytes = 0;
    const rows::row_range range{element_name{key, header.generation, header.first}.encode(),
                                element_name{key, header.generation, header.last}.encode() + '\0'};
    rows_.visit_elements(range, rows::direction::ascending, [&](std::string_view, std::string_view value) {
      bytes += decode_element(0, value).bytes;
      return ++count <= header.count;
    });
    visited_ += count;
    bytes_ += bytes;
    if (count != header.count || bytes != header.bytes)
      report(key, "the size of \"" + header.name + "\" does not match its elements");
  }

  void check_entry(const entry_row& row) {
    if (!migration::contains(query_.shards, row.shard)) return;
    ++result_.checked;
    const auto& stored = record_of(row.key);
    if (!std::ranges::contains(stored.entries, index_entry{std::string{row.entry}, row.state}))
      report(row.key, "an index has an entry that its record lacks");
  }

  void check_element(const element_name& name) {
    ++result_.checked;
    const auto contains = [&](const collection& header) {
      return header.generation == name.generation && header.first <= name.position &&
             name.position <= header.last;
    };
    if (std::ranges::none_of(record_of(name.key).extension().collections, contains))
      report(name.key, "one of its elements belongs to no collection");
  }

  const kept_key& record_of(std::string_view key) {
    if (key == record_key_) return record_;
    record_key_ = key;
    record_ = rows_.record(record_key_);
    bytes_ += record_.size();
    return record_;
  }

  const table_reader& rows_;
  const key_data::check_rows& query_;
  const index_catalog& catalog_;
  const record_indexer indexer_;
  key_data::checked_rows result_;
  std::string last_, record_key_;
  kept_key record_;
  std::size_t visited_ = 0, bytes_ = 0;
};

}  // namespace

table_query<key_data::checked_rows> prepare(const records& kept, const key_data::check_rows& query) {
  kept.migration_progress.require_not_moved(query.shards);
  return [query, catalog = kept.catalog](const table_reader& rows) {
    return row_check{rows, query, catalog}.run();
  };
}

}  // namespace bulwark::consensus::keys
