// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/allowed_unsafe_message_type.hpp>
#include <nlohmann/json.hpp>

#include "bulwark/actors/compat.hpp"
#include "operation_table.hpp"

namespace bulwark::node {

/// Carries an admin request or its response between actors of one process.
struct json_parcel {
  nlohmann::json what;
  transport via =
      transport::socket;  ///< The control actor looks up the request among the rows of this transport.
};

}  // namespace bulwark::node

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::node::json_parcel)
