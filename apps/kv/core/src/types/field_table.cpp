// SPDX-License-Identifier: BSD-3-Clause
#include "field_table.hpp"

#include "src/state/key_hash.hpp"

namespace bulwark::kv {

namespace {

// These limits affect the results of log entries, so they must not change.
constexpr std::size_t small_table_fields_max = 512;
constexpr std::size_t small_table_bytes_max = 1u << 20;

field plain_field(std::string_view element) {
  const auto name = take_packed(element);
  return {name, element};
}

/// Returns the size of the table if it lacks the field.
std::size_t rank_of_field(const collection& table, std::string_view name) {
  std::size_t rank = 0;
  for (const auto element : table.ordered.all()) {
    if (plain_field(element).name == name) break;
    ++rank;
  }
  return rank;
}

void move_to_index(collection& table) {
  for (const auto element : table.ordered.all()) {
    const auto [name, value] = plain_field(element);
    table.index.put(index_key(name), value);
  }
  table.ordered = {};
}

}  // namespace

std::string index_key(std::string_view name) {
  auto key = big_endian(hash_of(name), index_hash_bytes);
  append_packed(key, name);
  return key;
}

field indexed_field(std::string_view element) { return plain_field(bytes_after(element, index_hash_bytes)); }

field field_in(const collection& table, std::string_view element) {
  return table.index.empty() ? plain_field(element) : indexed_field(element);
}

std::optional<std::string_view> find_field(const collection& table, std::string_view name) {
  if (!table.index.empty()) return table.index.find(index_key(name));
  for (const auto element : table.ordered.all())
    if (const auto found = plain_field(element); found.name == name) return found.value;
  return std::nullopt;
}

bool put_field(collection& table, std::string_view name, std::string_view value) {
  if (!table.index.empty()) return table.index.put(index_key(name), value);
  std::string element;
  append_packed(element, name);
  element += value;
  const auto rank = rank_of_field(table, name);
  const bool is_new = rank == table.ordered.size();
  if (is_new)
    table.ordered.push_back(element);
  else
    table.ordered.replace(rank, element);
  if (table.ordered.size() > small_table_fields_max || table.ordered.bytes() > small_table_bytes_max)
    move_to_index(table);
  return is_new;
}

bool remove_field(collection& table, std::string_view name) {
  if (!table.index.empty()) return table.index.remove(index_key(name));
  const auto rank = rank_of_field(table, name);
  if (rank == table.ordered.size()) return false;
  table.ordered.erase_at(rank);
  return true;
}

}  // namespace bulwark::kv
