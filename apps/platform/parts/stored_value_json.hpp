// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/core/packed_value.hpp"
#include "bulwark/actors/json_value.hpp"

namespace bulwark {

/// Shows a stored value by its recorded schema alone, so it also works for values that this program cannot
/// read. Without a usable schema, it returns the bytes in Base64.
[[nodiscard]] json_value stored_value_as_json(const packed& value);

}  // namespace bulwark
