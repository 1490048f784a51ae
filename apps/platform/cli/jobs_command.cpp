// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/jobs_command.hpp"

#include <CLI/CLI.hpp>
#include <iostream>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "admin/job_admin_service_name.hpp"
#include "bulwark/cluster/commands.hpp"
#include "bulwark/cluster/plain_text.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "part_command.hpp"

namespace bulwark {

namespace {

using cluster::exit_code;

struct jobs_arguments {
  cluster::common_options common;
  std::string action = "counts";
  std::string id_or_kind;
  std::vector<std::string> states;
  std::string after;
  std::uint32_t count = 100;
  bool is_for_all = false;
};

void add_jobs_subcommands(CLI::App& app, jobs_arguments& args) {
  app.fallthrough();
  const auto add = [&](const std::string& name, const std::string& help, const std::string& argument) {
    auto* command = app.add_subcommand(name, help)->callback([&args, name] { args.action = name; });
    if (!argument.empty())
      command
          ->add_option(argument, args.id_or_kind, argument == "ID" ? "ID of the job" : "Name of the job kind")
          ->required();
    return command;
  };
  add("counts", "Count the jobs by kind and state (default)", "");
  const CLI::IsMember is_state({"waiting", "ready", "running", "done", "put_aside"});
  auto* list = add("list", "List jobs in order of their IDs", "");
  list->add_option("--kind", args.id_or_kind, "List only jobs of this kind");
  list->add_option("--state", args.states, "List only jobs in these states; put_aside means dead-lettered")
      ->check(is_state);
  list->add_option("--after", args.after, "Start after this ID, to get the next page");
  list->add_option("-n,--lines", args.count, "Maximum number of jobs to list (default 100)")
      ->check(CLI::Range(1, 1000));
  add("show", "Print one job with its message and its result", "ID");
  add("pause", "Stop starting jobs of a kind; running jobs continue", "KIND");
  add("resume", "Start jobs of a paused kind again", "KIND");
  auto* retry = add("retry", "Run a waiting or dead-lettered job now, and reset its attempts", "ID");
  retry->add_option("--state", args.states, "Retry the jobs in these states (default: put_aside)")
      ->check(CLI::IsMember({"waiting", "put_aside"}))
      ->allow_extra_args(false)
      ->needs(retry->add_flag("--all", args.is_for_all, "Treat ID as a kind, and retry its jobs"));
  auto* cancel = add("cancel", "Delete a job; the result of a running attempt is discarded", "ID");
  cancel->add_option("--state", args.states, "Cancel the jobs in these states (default: all but done)")
      ->check(is_state)
      ->allow_extra_args(false)
      ->needs(cancel->add_flag("--all", args.is_for_all, "Treat ID as a kind, and cancel its jobs"));
}

void print_jobs_response(const jobs_arguments& args, const nlohmann::ordered_json& response) {
  if (args.action == "counts") {
    print_rows(response.at("kinds"),
               {"kind", "paused", "waiting", "ready", "running", "put_aside", "done", "retries", "late"});
  } else if (args.action == "list") {
    print_rows(response.at("jobs"), {"id", "kind", "state", "tries", "node", "problem"});
    if (const auto next = text_of_cell(response.at("next")); !next.empty())
      std::cout << "there may be more: --after " << cluster::one_line(next) << '\n';
  } else if (args.action == "show") {
    for (const auto& [name, value] : response.at("job").items())
      if (name != "attempts") std::cout << name << ": " << cluster::one_line(text_of_cell(value)) << '\n';
    const auto failures = response.at("job").value("attempts", nlohmann::ordered_json::array());
    if (!failures.empty()) print_rows(failures, {"attempt", "node", "at", "problem"});
  } else {
    std::cout << response.at("changed") << " changed\n";
  }
}

nlohmann::ordered_json request_from_node(const std::string& operation, const jobs_arguments& args) {
  const nlohmann::ordered_json request{{"what", operation},
                                       {"whom", args.id_or_kind},
                                       {"states", args.states},
                                       {"after", args.after},
                                       {"count", args.count}};
  return ask_part(args.common, job_admin_service_name, request);
}

nlohmann::ordered_json change_all_of_kind(jobs_arguments args) {
  if (args.states.empty()) {
    if (args.action == "retry") return request_from_node("retry_all", args);
    args.states = {"waiting", "ready", "running", "put_aside"};
  }
  args.count = 500;
  std::uint64_t changed = 0;
  do {
    const auto page = request_from_node(args.action + "_page", args);
    changed += page.at("changed").get<std::uint64_t>();
    args.after = page.at("next").get<std::string>();
  } while (!args.after.empty());
  return {{"changed", changed}};
}

void run_jobs_action(const jobs_arguments& args) {
  const auto response = args.is_for_all ? change_all_of_kind(args) : request_from_node(args.action, args);
  if (!args.is_for_all && (args.action == "retry" || args.action == "cancel") && response.at("changed") == 0)
    throw cluster::failure{exit_code::unhealthy,
                           "there is no job \"" + args.id_or_kind +
                               (args.action == "retry" ? "\" that is waiting or dead-lettered" : "\""),
                           "see `bulwark jobs list`"};
  if (args.common.json)
    std::cout << response.dump(-1, ' ', true) << '\n';
  else
    print_jobs_response(args, response);
}

}  // namespace

int run_jobs_command(int argc, char** argv) {
  CLI::App app{"Inspect, pause, retry or cancel background jobs", cluster::program_name() + " jobs"};
  jobs_arguments args;
  add_jobs_subcommands(app, args);
  return run_part_command(app, argc, argv, args.common, [&] { run_jobs_action(args); });
}

}  // namespace bulwark
