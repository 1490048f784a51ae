// SPDX-License-Identifier: BSD-3-Clause
#include <iostream>

#include "command_registry.hpp"

namespace bulwark::cluster {

namespace {

exit_code print_version(const CLI::App& command, const common_options& common) {
  warn_about_remote_options(command);
  std::cout << (common.json ? R"({"name":"bulwark","version":")" BULWARK_VERSION "\"}"
                            : "bulwark " BULWARK_VERSION)
            << std::endl;
  return exit_code::ok;
}

}  // namespace

void declare_version_command(command_registry& commands) {
  auto& command = commands.add_bare({help_topic::program, 20}, "version", "Print the version");
  commands.accept_common_options(command);
  commands.set_action(command, [&](const common_options& common) { return print_version(command, common); });

  auto& root = commands.root();
  const auto select_version = [&] {
    commands.set_action(root, [&](const common_options& common) { return print_version(root, common); });
  };
  root.add_flag_callback("--version", select_version, "Print the version and exit");
}

}  // namespace bulwark::cluster
