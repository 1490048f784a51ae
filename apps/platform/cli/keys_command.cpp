// SPDX-License-Identifier: BSD-3-Clause
#include <iostream>

#include "admin/job_admin_service_name.hpp"
#include "bulwark/cluster/own_command.hpp"
#include "bulwark/cluster/plain_text.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "bulwark/jobs_command.hpp"
#include "part_command.hpp"

namespace bulwark {

namespace {

void print_key_reply(const std::string& action, const nlohmann::ordered_json& reply) {
  if (action == "services") {
    print_rows(reply.at("services"), {"service", "keys", "bytes"});
  } else if (action == "list") {
    print_rows(reply.at("keys"), {"key", "bytes"});
    if (const std::string next = reply.at("next"); !next.empty())
      std::cout << "There may be more; continue with --after " << cluster::one_line(cluster::shell_word(next))
                << '\n';
  } else if (action == "show") {
    std::istringstream lines{reply.at("state").dump(2)};
    for (std::string line; std::getline(lines, line);) std::cout << cluster::one_line(line) << '\n';
    if (reply.at("reminders").empty()) return;
    std::cout << "Reminders:\n";
    print_rows(reply.at("reminders"), {"name", "due"});
  } else {
    std::cout << reply.at("changed") << " deleted\n";
  }
}

}  // namespace

int run_keys_command(int argc, char** argv) {
  CLI::App app{"Inspect the saved keys of keyed services; without a subcommand, list the services",
               cluster::program_name() + " keys"};
  app.fallthrough();
  std::string action = "services", service, key, prefix, after;
  std::uint32_t limit = 100;
  const auto add_action = [&](const std::string& verb, const std::string& help) {
    auto* command = app.add_subcommand(verb, help)->callback([&action, verb] { action = verb; });
    command->add_option("SERVICE", service, "Name of the keyed service")->required();
    return command;
  };
  auto* list = add_action("list", "List keys in byte order, without activating their actors");
  list->add_option("--prefix", prefix, "List only keys that begin with this text");
  list->add_option("--after", after, "Start after this key");
  list->add_option("--limit", limit, "Maximum number of keys")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  for (auto* command : {add_action("show", "Show the saved state and the reminders of a key"),
                        add_action("delete", "Delete the state and the reminders of a key")})
    command->add_option("KEY", key, "Key of the actor")->required();
  cluster::common_options common;
  return run_part_command(app, argc, argv, common, [&] {
    const auto reply = ask_part(common, key_admin_name,
                                {{"action", action},
                                 {"service", service},
                                 {"key", key},
                                 {"prefix", prefix},
                                 {"after", after},
                                 {"limit", limit}});
    print_reply(common, reply, [&] { print_key_reply(action, reply); });
  });
}

}  // namespace bulwark
