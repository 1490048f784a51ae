// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <vector>

#include "bulwark/kv/core/server_view.hpp"

namespace bulwark::kv {

/// Returns the arguments of ACL SETUSER or CONFIG SET as they are logged, with hashes in place of passwords.
/// @pre The arity is valid.
[[nodiscard]] std::vector<std::string> without_secrets(const command_spec& spec, arguments_view arguments,
                                                       const server_view& server);

}  // namespace bulwark::kv
