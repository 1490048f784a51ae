// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/json_value.hpp"
#include "bulwark/consensus/core/key_indexes.hpp"

/// These functions read values whose types are known only by the labels of a schema.
namespace bulwark::consensus::keys {

/// Returns the bits of a number, bool, enum, time or duration of `width` bytes. Throws json_mismatch.
[[nodiscard]] std::uint64_t bits_from_json(std::string_view label, std::size_t width, const json_value& json);

/// Encodes a value that a user has typed as it would be in JSON, but without quotes. Throws
/// std::invalid_argument.
[[nodiscard]] std::string encode_typed_value(const indexed_field& field, const std::string& text);

/// Returns whether encode_typed_value() has rounded this text down, as a time that is finer than its field.
[[nodiscard]] bool is_between_ticks(const indexed_field& field, const std::string& text);

}  // namespace bulwark::consensus::keys
