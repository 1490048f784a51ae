// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "bulwark/actors/compat.hpp"

namespace bulwark {

/// Returns the C++ name of the type of one value of a message.
[[nodiscard]] std::string part_type_text(detail::part_type type);

/// Returns the C++ names of the types of a message, such as "shop::order, int".
[[nodiscard]] std::string types_text(const message_content& content);

/// Returns the name of the first unregistered type in a message, or an empty string if the message can be
/// sent to another node. It also checks nested messages and errors.
[[nodiscard]] std::string find_unregistered(const caf::actor_system& system, const message_content& content);

/// Returns whether the type can be sent to another node. It does not check nested values.
[[nodiscard]] bool can_travel(const caf::actor_system& system, detail::part_type type);

/// Returns `sec::unknown_type` with the name of the type and the remedy.
[[nodiscard]] caf::error unregistered_error(const std::string& type);

}  // namespace bulwark
