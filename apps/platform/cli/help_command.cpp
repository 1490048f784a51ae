// SPDX-License-Identifier: BSD-3-Clause
#include <iostream>

#include "command_registry.hpp"
#include "help_text.hpp"

namespace bulwark::cluster {

namespace {

const CLI::App& find_by_path(const CLI::App& root, const std::vector<std::string>& path) {
  const auto* command = &root;
  for (const auto& name : path) {
    const auto matches =
        command->get_subcommands([&](const CLI::App* candidate) { return candidate->check_name(name); });
    if (matches.empty())
      throw failure(exit_code::usage, "there is no command \"" + name + "\"", "see `bulwark --help`");
    command = matches.front();
  }
  return *command;
}

}  // namespace

void declare_help_command(command_registry& commands) {
  auto& path = commands.make_arguments<std::vector<std::string>>();
  auto& command = commands.add_bare({help_topic::program, 10}, "help", "Print the help of a command");
  commands.accept_common_options(command);
  command.add_option("COMMAND", path, "Command to explain, such as `up` or `member add`")
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  commands.set_action(command, [&](const common_options&) {
    warn_about_remote_options(command);
    std::cout << help_of(find_by_path(commands.root(), path), commands.program().helps) << std::flush;
    return exit_code::ok;
  });
}

}  // namespace bulwark::cluster
