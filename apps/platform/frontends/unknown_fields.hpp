// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/json_value.hpp"

namespace bulwark {

/// Removes the members of objects that the JSON Schema does not name. A null schema keeps all.
void drop_unknown_fields(json_value& value, const json_value* schema);

}  // namespace bulwark
