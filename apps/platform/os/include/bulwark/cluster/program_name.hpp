// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <string_view>

namespace bulwark::cluster {

/// What the program is called in its messages, and what the default directory of its data is named after:
/// "bulwark", unless an application of its own gives another name. Set it before there are threads.
void set_program_name(std::string name);
[[nodiscard]] const std::string& program_name();

/// Messages name commands as `bulwark ps`. The same text for a program of another name.
[[nodiscard]] std::string in_own_words(std::string_view text);

}  // namespace bulwark::cluster
