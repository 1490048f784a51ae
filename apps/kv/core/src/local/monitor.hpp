// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "bulwark/kv/core/commands.hpp"
#include "bulwark/kv/core/server_view.hpp"

namespace bulwark::kv {

/// What MONITOR shows of a command, behind the time: `[0 127.0.0.1:40000] "GET" "key"`. Empty if nothing.
/// `words`: all of them, as the client has sent them
[[nodiscard]] std::string monitor_line(const client_record& from, const command_spec& spec,
                                       arguments_view words);

}  // namespace bulwark::kv
