// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "collection.hpp"

/// A field table is a hash, or a set if all values are empty. A small one keeps its fields in `ordered`, in
/// the order of insertion. Once it has grown, it keeps them in `index`.
namespace bulwark::kv {

struct field {
  std::string_view name;
  std::string_view value;
};

inline constexpr std::size_t index_hash_bytes = 4;

/// Returns the key of a name in an index. It starts with a hash of the name, which is also the cursor of a
/// scan.
[[nodiscard]] std::string index_key(std::string_view name);
[[nodiscard]] field indexed_field(std::string_view element);

/// Returns the sequence that holds the fields. Use field_in() to decode its elements.
inline const element_sequence& fields_of(const collection& table) {
  return table.index.empty() ? table.ordered : table.index;
}
[[nodiscard]] field field_in(const collection& table, std::string_view element);

[[nodiscard]] std::optional<std::string_view> find_field(const collection& table, std::string_view name);
/// Returns whether the field is new.
bool put_field(collection& table, std::string_view name, std::string_view value = {});
bool remove_field(collection& table, std::string_view name);

}  // namespace bulwark::kv
