// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "bulwark/consensus/application_option.hpp"
#include "bulwark/consensus/replicated.hpp"
#include "bulwark/supervision/services.hpp"
#include "bulwark/supervision/supervisor.hpp"

namespace bulwark {

/// An additional subcommand of a program. `run` receives the arguments, starting with the name of the
/// subcommand, and returns the exit code.
struct program_command {
  std::string name;
  std::string help;
  std::function<int(int argc, char** argv)> run;
};

/// A component of an application, such as its jobs, a keyed service or a frontend. If you use a cluster_node
/// instead of run_program(), pass it the states and the children of each component.
struct application_part {
  std::vector<consensus::replicated_state> states{};
  /// Runs before the children of any component are created. Both `prepare` and `children` may be empty.
  std::function<void(const services& names)> prepare{};
  std::function<std::vector<child>(const services& names)> children{};
  /// Marks a component that accepts clients. Its children start after all others and stop before them.
  bool is_front = false;
  std::vector<program_command> commands{};
  std::vector<application_option> options{};
};

/// Prepares all components and returns their children in start order. The children from `own_children`, which
/// may be empty, come directly before those of the frontends.
[[nodiscard]] std::vector<child> children_of(
    const std::vector<application_part>& parts, const services& names,
    const std::function<std::vector<child>(const services&)>& own_children = {});

}  // namespace bulwark
