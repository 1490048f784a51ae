// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <string_view>

#include "bulwark/actors/core/one_line.hpp"

namespace bulwark::cluster {

// What users and clients choose stays text: on the terminal and in a log, and in a shell.
using bulwark::harmless;
using bulwark::one_line;

/// The text as one word for a POSIX shell: as it is if that is safe, else in single quotes.
std::string shell_word(std::string_view text);

}  // namespace bulwark::cluster
