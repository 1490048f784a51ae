// SPDX-License-Identifier: BSD-3-Clause
#include <CLI/CLI.hpp>
#include <iostream>

#include "admin/job_admin_service_name.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "bulwark/jobs_command.hpp"
#include "part_command.hpp"

namespace bulwark {

namespace {

void print_workflow_reply(const std::string& action, const nlohmann::ordered_json& reply) {
  if (action == "count") {
    print_rows(reply.at("states"), {"state", "workflows"});
  } else if (action == "list") {
    print_rows(reply.at("workflows"), {"id", "kind", "state", "started", "at", "problem"});
    if (reply.at("has_more")) std::cout << "There may be more; pass the last ID with --after.\n";
  } else if (action == "show") {
    auto fields = nlohmann::ordered_json::array();
    for (const auto& [name, value] : reply.items())
      if (name != "steps") fields.push_back({{"field", name}, {"value", value}});
    print_rows(fields, {"field", "value"});
    std::cout << '\n';
    print_rows(reply.at("steps"), {"entry", "kind", "name", "state", "failures", "due", "problem"});
  } else {
    std::cout << reply.at("changed") << " changed\n";
  }
}

}  // namespace

int run_workflows_command(int argc, char** argv) {
  CLI::App app{"Inspect and manage workflows", cluster::program_name() + " workflows"};
  app.fallthrough();
  std::string action = "count", id, signal, value = "{}";
  std::vector<std::string> states;
  std::uint32_t limit = 100;
  bool is_forced = false;
  const auto add_action = [&](const std::string& verb, const std::string& help) {
    return app.add_subcommand(verb, help)->callback([&action, verb] { action = verb; });
  };
  const auto add_action_with_id = [&](const std::string& verb, const std::string& help) {
    auto* command = add_action(verb, help);
    command->add_option("ID", id, "ID of the workflow")->required();
    return command;
  };
  add_action("count", "Count the workflows in each state (default)");
  auto* list = add_action("list", "List workflows in the order of their IDs");
  list->add_option("--state", states, "List only workflows in these states")
      ->delimiter(',')
      ->check(CLI::IsMember({"running", "waiting", "paused", "completed", "failed", "cancelled"}));
  list->add_option("--after", id, "Start after this ID");
  list->add_option("--limit", limit, "Maximum number of workflows")
      ->check(CLI::Range(1, 500))
      ->capture_default_str();
  add_action_with_id("show", "Show a workflow with its input, result and steps");
  auto* send = add_action_with_id("signal", "Send a signal to a workflow");
  send->add_option("SIGNAL", signal, "Type of the signal, as listed in workflow_for()")->required();
  send->add_option("JSON", value, "Fields of the signal")->capture_default_str();
  add_action_with_id("cancel", "Stop a workflow and run its compensations")
      ->add_flag("--force", is_forced, "End it at once, without compensation");
  add_action_with_id(
      "retry", "Resume a paused workflow, end a backoff, or start a failed or cancelled workflow again");
  cluster::common_options common;
  return run_part_command(app, argc, argv, common, [&] {
    const auto reply = ask_part(common, workflow_admin_name,
                                {{"action", action},
                                 {"id", id},
                                 {"states", states},
                                 {"limit", limit},
                                 {"signal", signal},
                                 {"value", value},
                                 {"is_forced", is_forced}});
    print_reply(common, reply, [&] { print_workflow_reply(action, reply); });
  });
}

}  // namespace bulwark
