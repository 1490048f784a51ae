// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "bulwark/kv/core/commands.hpp"
#include "bulwark/kv/core/server_view.hpp"

namespace bulwark::kv {

/// Returns the MONITOR line without its timestamp, such as `[0 127.0.0.1:40000] "GET" "key"`, or an empty
/// string if the command is hidden. `words` is the whole command as the client sent it.
[[nodiscard]] std::string monitor_line(const client_record& from, const command_spec& spec,
                                       arguments_view words);

}  // namespace bulwark::kv
