// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/allowed_unsafe_message_type.hpp>
#include <nlohmann/json.hpp>

#include "bulwark/actors/compat.hpp"

namespace bulwark::node {

/// A request as on the control socket, or its answer, between actors of one process.
struct json_parcel {
  nlohmann::json what;
};

}  // namespace bulwark::node

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::node::json_parcel)
