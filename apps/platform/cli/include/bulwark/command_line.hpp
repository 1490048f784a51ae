// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace bulwark {

/// The full help of commands that the caller tells apart, by their names.
using command_helps = std::map<std::string, std::function<std::string()>>;

/// Reads the command line, does what it says, shows failures, and returns the exit code of the program.
/// `drain_time` reads the command line of a node, from argv[0] on, as the node will, and tells how long it
/// may drain; it throws std::exception that says what cannot work. `others` are commands (name and help) that
/// the caller tells apart before; they are only listed here, as is `node`. `--help-all` and `help NAME` print
/// what `helps` says of them. Output that cannot be written is a failure.
int run_command_line(int argc, char** argv,
                     std::function<std::chrono::milliseconds(std::vector<std::string>)> drain_time,
                     const std::vector<std::pair<std::string, std::string>>& others = {},
                     command_helps helps = {});

}  // namespace bulwark
