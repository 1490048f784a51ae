// SPDX-License-Identifier: BSD-3-Clause
#include <unistd.h>

#include <iostream>

#include "admin/cluster_contact.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "bulwark/cluster/table.hpp"
#include "command_output.hpp"
#include "command_registry.hpp"
#include "node_requests.hpp"

namespace bulwark::cluster {

exit_code run_invite(const common_options& common, const invite_options& options) {
  const auto contact = require_contact(common);
  if (!options.revoke.empty()) {
    contact->require({}, {{"do", "revoke"}, {"person", options.revoke}});
    return print_result(common, {{"revoked", options.revoke}}, options.revoke + " no longer has access");
  }
  const auto secret = draw_secret();
  const std::string basic_role = options.may_operate ? "operate" : "read";
  const auto response = contact->require(
      {}, {{"do", "invite"},
           {"token", fingerprint_of(secret)},
           {"person", options.person},
           {"may", options.role.empty() ? basic_role : options.role},
           {"uses", options.uses},
           {"seconds", options.seconds},
           {"replaces", options.replaces.empty() ? 0 : require_node_number(options.replaces)}});
  if (!options.role.empty() && response.value("may", "") != options.role)
    throw failure(exit_code::unhealthy, "the node runs an earlier release, which does not have this role");
  const auto token = join_token{response.at("authority"), secret}.text();
  const std::string address = response.at("door");
  const auto command = program_name() + (options.person.empty() ? " join " : " login ") +
                       (address.starts_with('[') ? '\'' + address + '\'' : address) + ' ' + token;
  if (!common.json && ::isatty(STDOUT_FILENO) == 1)
    std::cerr << "On " << (options.uses == 1 ? "one machine" : std::to_string(options.uses) + " machines")
              << ", within " << spoken_time(options.seconds) << ":\n";
  return print_result(common, {{"address", address}, {"token", token}, {"command", command}}, command);
}

void declare_invite_command(command_registry& commands) {
  auto& options = commands.make_arguments<invite_options>();
  auto& command = commands.add({help_topic::deploy, 20}, "invite",
                               "Create a token that lets a machine join or a user log in",
                               [&](const common_options& common) { return run_invite(common, options); });
  set_details(command,
              "Prints the `join` or `login` command to run on the other machine. Keep it secret: it contains "
              "the token.");
  command.add_option("--uses", options.uses, "Number of times the token can be used (default 1)")
      ->check(CLI::Range(1, 32));
  command.add_option("--for", options.seconds, "Seconds until the token expires (default 3600)")
      ->check(CLI::Range(1, 366 * 86400));
  auto* person =
      command.add_option("--person", options.person, "Invite the user with this name instead of a machine");
  command
      .add_option_function<std::string>(
          "--may",
          [&](const std::string& permission) {
            options.may_operate = permission == "operate";
            if (permission == "backup" || permission == "manage") options.role = permission;
          },
          "The user may inspect the cluster (read, the default), also take backups (backup) or manage jobs, "
          "workflows and keys (manage), or do everything (operate)")
      ->check(CLI::IsMember({"read", "backup", "manage", "operate"}))
      ->needs(person);
  command
      .add_option("--replaces", options.replaces, "Retire this node if it is down when the new node is ready")
      ->excludes(person);
  command.add_option("--revoke", options.revoke, "Revoke this user's access instead of creating a token")
      ->excludes("--person", "--uses", "--for", "--replaces");
}

}  // namespace bulwark::cluster
