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
using desk_json = nlohmann::ordered_json;

struct jobs_line {
  cluster::common_options common;
  std::string what = "counts";
  std::string whom;
  std::vector<std::string> states;
  std::string after;
  std::uint32_t count = 100;
  bool is_for_all = false;
};

void describe_jobs_line(CLI::App& app, jobs_line& into) {
  app.fallthrough();
  const auto add = [&](const std::string& name, const std::string& help, const char* takes) {
    auto* one = app.add_subcommand(name, help)->callback([&into, name] { into.what = name; });
    if (takes) one->add_option(takes, into.whom)->required();
    return one;
  };
  add("counts", "How many of each kind are in which state (default)", nullptr);
  const CLI::IsMember is_state({"waiting", "ready", "running", "done", "put_aside"});
  auto* list = add("list", "List jobs by their ids", nullptr);
  list->add_option("--kind", into.whom, "Only of this kind");
  list->add_option("--state", into.states, "Only in these states")->check(is_state);
  list->add_option("--after", into.after, "Begin behind this id");
  list->add_option("-n,--lines", into.count, "At most so many (default 100)")->check(CLI::Range(1, 1000));
  add("show", "Print one job with its message and its result", "ID");
  add("pause", "Hand out no job of this kind; those that run go on", "KIND");
  add("resume", "Hand them out again", "KIND");
  auto* retry = add("retry", "Run a waiting or dead-lettered job now, with all its attempts", "ID");
  retry->add_option("--state", into.states, "Retry the jobs in these states (default: put_aside)")
      ->check(CLI::IsMember({"waiting", "put_aside"}))
      ->allow_extra_args(false)
      ->needs(retry->add_flag("--all", into.is_for_all, "Treat ID as a kind, and retry its jobs"));
  auto* cancel = add("cancel", "Delete a job; the result of a running attempt is discarded", "ID");
  cancel->add_option("--state", into.states, "Cancel the jobs in these states (default: all but done)")
      ->check(is_state)
      ->allow_extra_args(false)
      ->needs(cancel->add_flag("--all", into.is_for_all, "Treat ID as a kind, and cancel its jobs"));
}

void print_for_people(const jobs_line& line, const desk_json& told) {
  if (line.what == "counts") {
    print_rows(told.at("kinds"),
               {"kind", "paused", "waiting", "ready", "running", "put_aside", "done", "retries", "late"});
  } else if (line.what == "list") {
    print_rows(told.at("jobs"), {"id", "kind", "state", "tries", "node", "problem"});
    if (const auto next = text_of_cell(told.at("next")); !next.empty())
      std::cout << "there may be more: --after " << cluster::one_line(next) << '\n';
  } else if (line.what == "show") {
    for (const auto& [name, value] : told.at("job").items())
      std::cout << name << ": " << cluster::one_line(text_of_cell(value)) << '\n';
  } else {
    std::cout << told.at("changed") << " changed\n";
  }
}

desk_json request_from_node(const std::string& operation, const jobs_line& line) {
  const desk_json question{{"what", operation},
                           {"whom", line.whom},
                           {"states", line.states},
                           {"after", line.after},
                           {"count", line.count}};
  return ask_part(line.common, job_admin_service_name, question);
}

desk_json change_all_of_kind(jobs_line line) {
  if (line.states.empty()) {
    if (line.what == "retry") return request_from_node("retry_all", line);
    line.states = {"waiting", "ready", "running", "put_aside"};
  }
  line.count = 500;
  std::uint64_t changed = 0;
  do {
    const auto page = request_from_node(line.what + "_page", line);
    changed += page.at("changed").get<std::uint64_t>();
    line.after = page.at("next").get<std::string>();
  } while (!line.after.empty());
  return {{"changed", changed}};
}

void obey_jobs_line(const jobs_line& line) {
  const auto told = line.is_for_all ? change_all_of_kind(line) : request_from_node(line.what, line);
  if (!line.is_for_all && (line.what == "retry" || line.what == "cancel") && told.at("changed") == 0)
    throw cluster::failure{
        exit_code::unhealthy,
        "there is no job \"" + line.whom + (line.what == "retry" ? "\" that waits or was put aside" : "\""),
        "see `bulwark jobs list`"};
  if (line.common.json)
    std::cout << told.dump(-1, ' ', true) << '\n';
  else
    print_for_people(line, told);
}

}  // namespace

int run_jobs_command(int argc, char** argv) {
  CLI::App app{"Looks at the jobs of a cluster, and works on them.", cluster::program_name() + " jobs"};
  jobs_line line;
  describe_jobs_line(app, line);
  return run_part_command(app, argc, argv, line.common, [&] { obey_jobs_line(line); });
}

}  // namespace bulwark
