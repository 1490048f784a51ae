// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <vector>

#include "bulwark/kv/core/server_view.hpp"

namespace bulwark::kv {

/// The arguments of ACL SETUSER and CONFIG SET for the log, with hashes in place of passwords; of any other
/// command as they are. @pre the arity fits
[[nodiscard]] std::vector<std::string> without_secrets(const command_spec& spec, arguments_view arguments,
                                                       const server_view& server);

}  // namespace bulwark::kv
