// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/allowed_unsafe_message_type.hpp>
#include <string>

#include "bulwark/actors/relay.hpp"

namespace bulwark {

/// Carries a message for a keyed actor to this node's host of the keyed service.
struct keyed_letter {
  std::string key;
  letter what;  ///< If it has no sender, the answer goes to the sender of this message.
};

/// Describes a handle that keyed_ref has created.
struct keyed_target {
  caf::actor host;
  std::string key;
};

/// Returns null for any other handle. The result is valid as long as the handle is held.
[[nodiscard]] const keyed_target* keyed_target_of(const caf::actor& handle);

}  // namespace bulwark

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::keyed_letter)
