// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/error.hpp>
#include <caf/fwd.hpp>
#include <caf/rtti_pair.hpp>
#include <string>
#include <typeinfo>

namespace bulwark {

/// The type of one part of a message as it is written in C++.
[[nodiscard]] std::string part_type_text(caf::rtti_pair type);

/// The types of a message as they are written in C++: "shop::order, int".
[[nodiscard]] std::string types_text(const caf::type_erased_tuple& content);

/// The first type in a message that keeps it from going to another node, as nobody registered it; null if it
/// can go. Looks into the messages and errors that it contains, too.
[[nodiscard]] const std::type_info* find_unregistered(const caf::actor_system& system,
                                                      const caf::type_erased_tuple& content);

/// `sec::unknown_type`, with the name of the type and what to do about it.
[[nodiscard]] caf::error unregistered_error(const std::type_info& type);

}  // namespace bulwark
