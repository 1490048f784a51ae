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

/// A further command of a program: `NAME ...`. `run` gets the command line from its name on, and returns the
/// exit code.
struct program_command {
  std::string name;
  std::string help;
  std::function<int(int argc, char** argv)> run;
};

/// Something whole that an application is made of, such as its jobs, a keyed service or a front. Who has a
/// cluster_node in place of a program gives it the states and the children.
struct application_part {
  std::vector<consensus::replicated_state> states{};
  /// Called before the children of any part are made. May be left empty, as may the next.
  std::function<void(const services& names)> prepare{};
  std::function<std::vector<child>(const services& names)> children{};
  /// It lets others in: its children start behind all others, and stop before them.
  bool is_front = false;
  std::vector<program_command> commands{};
  std::vector<application_option> options{};
};

/// Prepares all, and makes their children; those of `own`, which may be empty, come before the fronts'.
[[nodiscard]] std::vector<child> children_of(
    const std::vector<application_part>& parts, const services& names,
    const std::function<std::vector<child>(const services&)>& own = {});

}  // namespace bulwark
