// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "bulwark/actors/compat.hpp"

namespace bulwark {

/// Replaces one value of a message that is sent to another release.
struct encoded_value {
  std::string type{};
  std::string schema{};
  std::string bytes{};
};
BULWARK_OBJECT(encoded_value, BULWARK_FIELD(type), BULWARK_FIELD(schema), BULWARK_FIELD(bytes))

/// Precedes such a message. The answer must have its schemas attached as well.
struct schemas_attached {};
BULWARK_EMPTY_OBJECT(schemas_attached)

}  // namespace bulwark

CAF_BEGIN_TYPE_ID_BLOCK(bulwark_schemas, caf::first_custom_type_id + 48)
CAF_ADD_TYPE_ID(bulwark_schemas, (bulwark::encoded_value))
CAF_ADD_TYPE_ID(bulwark_schemas, (bulwark::schemas_attached))
CAF_END_TYPE_ID_BLOCK(bulwark_schemas)
BULWARK_DECLARE_BLOCK(bulwark_schemas)
