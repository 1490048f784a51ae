// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <CLI/CLI.hpp>
#include <string>

#include "bulwark/command_line.hpp"

namespace bulwark {

/// The help of a command. Those that read their own options are in `own`.
std::string help_of(const CLI::App& command, const command_helps& own);

/// The help of a command and of all below it.
std::string all_help(const CLI::App& command, const command_helps& own);

}  // namespace bulwark
