// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <string_view>

#include "bulwark/actors/core/one_line.hpp"

namespace bulwark::cluster {

// These functions escape text from users and clients, so that terminals, logs and shells do not interpret it.
using bulwark::harmless;
using bulwark::one_line;

/// Returns the text as one word for a POSIX shell, in single quotes if necessary.
std::string shell_word(std::string_view text);

}  // namespace bulwark::cluster
