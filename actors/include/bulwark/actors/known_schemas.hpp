// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "bulwark/actors/core/packed_value.hpp"
#include "bulwark/actors/core/schema_changes.hpp"

/// The schemas that this process has seen, by fingerprint. Stored values carry only the fingerprint. All
/// functions are thread-safe.
namespace bulwark {

/// Parses a schema and caches it. Returns null if the text is invalid.
form_ptr learn_schema(std::string_view text);
void learn_schemas(const std::vector<std::string>& texts);

/// Returns the schema of a value, or its bare form if the schema is unknown, or null if it has neither.
[[nodiscard]] form_ptr schema_of(const packed& value);

/// Adds the schema of a value to those that a command carries, unless it is unknown or already among them.
void add_schema_of(const packed& value, std::vector<std::string>& texts);

/// Throws schema_error if `written` is null or conflicts with `own`.
void require_compatible(const form_ptr& written, const object_form& own);

}  // namespace bulwark
