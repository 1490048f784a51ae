// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>
#include <span>

#include "bulwark/actors/core/object_form.hpp"
#include "bulwark/consensus/core/key_indexes.hpp"

/// An index compares the bytes of encoded values. A value is the byte 0 for an empty optional, and otherwise
/// the byte 1 and its content. No encoded value begins with another of its type. This format must never
/// change.
namespace bulwark::consensus::keys {

inline constexpr std::string_view null_value{"\0", 1}, value_mark = "\1";
inline constexpr std::size_t index_id_bytes = 4;

/// Finds a field in the schema of a state. Dots separate nested names. Throws std::invalid_argument with a
/// text that says why it cannot be indexed.
[[nodiscard]] indexed_field locate_field(const form_part& state, std::string_view stored_name);

[[nodiscard]] bool is_list(const indexed_field& field);
/// Returns whether the values of two fields have the same encoding.
[[nodiscard]] bool has_same_encoding(const indexed_field& left, const indexed_field& right);

/// Returns the encoded values of a field: exactly one, unless it is in a list. Returns nullopt if the state
/// cannot be read by its form.
[[nodiscard]] std::optional<std::vector<std::string>> values_of(const indexed_field& field,
                                                                const form_part& state,
                                                                std::string_view bytes);

// These encode a value of the field's type. A number is in two's complement, or has the bits of a float.
[[nodiscard]] std::string encode_number(const indexed_field& field, std::uint64_t bits);
[[nodiscard]] std::string encode_text(std::string_view text);

/// Returns what the entries of an index begin with.
[[nodiscard]] std::string index_prefix(std::uint32_t index);
[[nodiscard]] std::uint32_t index_of_entry(std::string_view entry);
/// Returns whether one of the entry's values is an empty optional or an empty string. Several keys may share
/// such an entry of a unique index.
[[nodiscard]] bool has_empty_value(const index_definition& index, std::string_view entry);

/// Computes the ID from the other fields. With `has_fixed_defaults`, a new default gives a new index.
[[nodiscard]] std::uint32_t identify(const index_definition& index, bool has_fixed_defaults);
/// Returns the names of the fields, such as "city, created".
[[nodiscard]] std::string field_list(const index_definition& index);

}  // namespace bulwark::consensus::keys
