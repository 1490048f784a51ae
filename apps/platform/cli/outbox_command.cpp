// SPDX-License-Identifier: BSD-3-Clause
#include <iostream>
#include <string>

#include "admin/job_admin_service_name.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "bulwark/jobs_command.hpp"
#include "part_command.hpp"

namespace bulwark {

int run_outbox_command(int argc, char** argv) {
  CLI::App app{"Manage messages that are saved in the outboxes of keys, but not yet delivered",
               cluster::program_name() + " outbox"};
  app.fallthrough();
  std::string action = "list", service, key, id;
  bool only_dead_letters = false, includes_later = false;
  const auto add_change = [&](const std::string& verb, const std::string& help) {
    auto* command = app.add_subcommand(verb, help)->callback([&action, verb] { action = verb; });
    command->add_option("SERVICE", service, "Keyed service of the sender")->required();
    command->add_option("KEY", key, "Key of the sender")->required();
    command->add_option("ID", id, "ID of the message, as `outbox list` shows it")->required();
    return command;
  };
  app.add_subcommand("list",
                     "List the next message from each sender to each receiver, dead letters first (default)")
      ->add_flag("--dead", only_dead_letters, "List only messages that are dead-lettered");
  add_change("retry", "Send a message again now");
  add_change("discard", "Delete a message, so that the later ones for its receiver go on")
      ->add_flag("--all", includes_later, "Also delete the sender's later messages for this receiver");

  cluster::common_options common;
  return run_part_command(app, argc, argv, common, [&] {
    const auto reply = ask_part(common, outbox_admin_name,
                                {{"action", includes_later ? "discard_all" : action},
                                 {"service", service},
                                 {"key", key},
                                 {"id", id},
                                 {"only_dead_letters", only_dead_letters}});
    print_reply(common, reply, [&] {
      if (action == "list")
        return print_rows(reply.at("messages"),
                          {"service", "key", "id", "receiver", "type", "state", "behind", "value"});
      std::cout << reply.at("changed") << " changed\n";
    });
  });
}

}  // namespace bulwark
