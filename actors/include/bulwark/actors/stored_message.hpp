// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor_system.hpp>
#include <caf/message.hpp>
#include <string>

#include "bulwark/actors/core/packed_value.hpp"

namespace bulwark {

/// Embeds the value's schema in its `form`, so that a process which has never seen the schema can read it.
[[nodiscard]] packed with_schema(packed value);
/// Reverses with_schema().
[[nodiscard]] packed without_schema(packed value);

/// A declared message in a format that other releases and both versions of CAF can read.
struct stored_message {
  std::string type;
  packed value;  ///< See with_schema().
};

/// Both functions throw schema_error.
[[nodiscard]] stored_message store_message(caf::actor_system& system, const caf::message& content);
[[nodiscard]] caf::message load_message(caf::actor_system& system, const stored_message& stored);

}  // namespace bulwark
