// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <string_view>

namespace bulwark {

/// Appends untrusted text, and escapes everything that would break the line or control a terminal, such as
/// "\n", "\x1b" and "\u202e". Invalid UTF-8 is escaped too. Use it for names, reasons and errors that may
/// contain input from a user or client. The ASCII characters in `kept` are not escaped.
void append_one_line(std::string& out, std::string_view text, std::string_view kept = {});

[[nodiscard]] std::string one_line(std::string_view text);

/// Works like one_line(), but keeps line breaks and tabs.
[[nodiscard]] std::string harmless(std::string_view text);

}  // namespace bulwark
