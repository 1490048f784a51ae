// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/core/object_form.hpp"
#include "bulwark/actors/json_value.hpp"

/// These functions reverse those of stored_value_json.hpp. They throw json_mismatch.
namespace bulwark {

[[nodiscard]] std::string exact_text_from_json(const json_value& json);

/// Returns the bytes of a value with this schema. Fields that are left out get their defaults.
[[nodiscard]] std::string stored_value_from_json(const form_part& schema, const json_value& json);

}  // namespace bulwark
