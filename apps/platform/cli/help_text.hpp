// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <CLI/CLI.hpp>
#include <string>

#include "bulwark/command_line.hpp"

namespace bulwark {

/// Returns the help of a command. `external_helps` covers the commands that parse their own options.
std::string help_of(const CLI::App& command, const command_helps& external_helps);

/// Returns the help of a command and of all its subcommands.
std::string all_help(const CLI::App& command, const command_helps& external_helps);

}  // namespace bulwark
