// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string_view>

/// These functions write to the node's log, with the time, level and node in the format of --log-format. Each
/// message stays on one line, whatever it contains. They are thread-safe.
namespace bulwark {

void log_debug(std::string_view text);
void log_info(std::string_view text);
void log_warning(std::string_view text);
void log_error(std::string_view text);

}  // namespace bulwark
