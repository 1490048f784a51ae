// SPDX-License-Identifier: BSD-3-Clause
#include <iostream>
#include <string>

#include "admin/job_admin_service_name.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "bulwark/jobs_command.hpp"
#include "part_command.hpp"

namespace bulwark {

int run_reminders_command(int argc, char** argv) {
  CLI::App app{"Manage reminders that were dead-lettered (suspended) because they crashed their nodes",
               cluster::program_name() + " reminders"};
  app.fallthrough();
  std::string action = "list", service, key, name;
  const auto add_change = [&](const std::string& verb, const std::string& help) {
    auto* command = app.add_subcommand(verb, help)->callback([&action, verb] { action = verb; });
    command->add_option("SERVICE", service, "Name of the keyed service")->required();
    command->add_option("KEY", key, "Key of the actor")->required();
    command->add_option("NAME", name, "Name of the reminder")->required();
  };
  app.add_subcommand("list", "List dead-lettered reminders, up to 1000 per keyed service (default)");
  add_change("retry", "Run a dead-lettered reminder now");
  add_change("delete", "Delete a dead-lettered reminder");
  cluster::common_options common;
  return run_part_command(app, argc, argv, common, [&] {
    const auto reply = ask_part(common, reminder_admin_name,
                                {{"action", action}, {"service", service}, {"key", key}, {"name", name}});
    print_reply(common, reply, [&] {
      if (action == "list") return print_rows(reply.at("reminders"), {"service", "key", "name", "since_ms"});
      std::cout << reply.at("changed") << " changed\n";
    });
  });
}

}  // namespace bulwark
