// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/allowed_unsafe_message_type.hpp>
#include <string>

#include "bulwark/actors/relay.hpp"

namespace bulwark {

/// Carries a message for a keyed actor to this node's host of the keyed service.
struct keyed_letter {
  std::string key;
  letter what;
};

}  // namespace bulwark

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::keyed_letter)
