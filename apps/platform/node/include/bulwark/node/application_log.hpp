// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string_view>

/// Lines of an application in the log of its node, with time, level and node as --log-format says. Whatever
/// the text holds, it stays one line. Thread-safe.
namespace bulwark {

void log_debug(std::string_view text);
void log_info(std::string_view text);
void log_warning(std::string_view text);
void log_error(std::string_view text);

}  // namespace bulwark
