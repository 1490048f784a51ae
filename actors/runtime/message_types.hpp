// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "bulwark/actors/compat.hpp"

namespace bulwark {

/// The type of one part of a message as it is written in C++.
[[nodiscard]] std::string part_type_text(detail::part_type type);

/// The types of a message as they are written in C++: "shop::order, int".
[[nodiscard]] std::string types_text(const message_content& content);

/// The name of the first type in a message that keeps it from going to another node, as nobody registered
/// it; empty if it can go. Looks into the messages and errors that it contains, too.
[[nodiscard]] std::string find_unregistered(const caf::actor_system& system, const message_content& content);

/// Of one part of a message, without looking into it.
[[nodiscard]] bool can_travel(const caf::actor_system& system, detail::part_type type);

/// `sec::unknown_type`, with the name of the type and what to do about it.
[[nodiscard]] caf::error unregistered_error(const std::string& type);

}  // namespace bulwark
