// SPDX-License-Identifier: BSD-3-Clause
#include <string>

#include "bulwark/cluster/program_name.hpp"
#include "bulwark/jobs_command.hpp"
#include "part_command.hpp"
#include "unclaimed_states.hpp"

namespace bulwark {

int run_states_command(int argc, char** argv) {
  CLI::App app{"Manage unclaimed states: replicated data that this program no longer declares",
               cluster::program_name() + " states"};
  app.fallthrough();
  std::string name;
  app.add_subcommand("list", "List the unclaimed states (default)");
  auto* drop = app.add_subcommand("drop", "Delete an unclaimed state with all its data");
  drop->add_option("NAME", name, "Name of the state, as `states list` shows it")->required();
  cluster::common_options common;
  return run_part_command(app, argc, argv, common, [&] {
    if (drop->parsed())
      cluster::drop_unclaimed_state(common, name);
    else
      cluster::list_unclaimed_states(common);
  });
}

}  // namespace bulwark
