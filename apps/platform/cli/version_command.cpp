// SPDX-License-Identifier: BSD-3-Clause
#include <iostream>
#include <string>

#include "admin/json_fields.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "command_registry.hpp"

namespace bulwark::cluster {

namespace {

std::string version_text(const std::string& app_version) {
  if (app_version.empty()) return "bulwark " BULWARK_VERSION;
  return program_name() + ' ' + app_version + " (bulwark " BULWARK_VERSION ")";
}

std::string version_json(const std::string& app_version) {
  nlohmann::ordered_json fields{{"name", "bulwark"}, {"version", BULWARK_VERSION}};
  if (!app_version.empty()) fields["app_version"] = app_version;
  return compact(fields);
}

exit_code print_version(const CLI::App& command, const common_options& common,
                        const program_context& program) {
  warn_about_remote_options(command);
  std::cout << (common.json ? version_json(program.app_version) : version_text(program.app_version))
            << std::endl;
  return exit_code::ok;
}

}  // namespace

void declare_version_command(command_registry& commands) {
  auto& command = commands.add_bare({help_topic::program, 20}, "version", "Print the version");
  commands.accept_common_options(command);
  commands.set_action(command, [&](const common_options& common) {
    return print_version(command, common, commands.program());
  });

  auto& root = commands.root();
  const auto select_version = [&] {
    commands.set_action(
        root, [&](const common_options& common) { return print_version(root, common, commands.program()); });
  };
  root.add_flag_callback("--version", select_version, "Print the version and exit");
}

}  // namespace bulwark::cluster
