// SPDX-License-Identifier: BSD-3-Clause
#include <CLI/CLI.hpp>
#include <charconv>
#include <iostream>
#include <span>

#include "admin/job_admin_service_name.hpp"
#include "bulwark/cluster/plain_text.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "bulwark/jobs_command.hpp"
#include "part_command.hpp"

namespace bulwark {

namespace {

using nlohmann::ordered_json;

constexpr std::size_t workflows_per_change = 50;
constexpr std::size_t workflow_errors_shown = 20;

struct workflow_arguments {
  std::string action = "count", id, signal, value = "{}", kind;
  std::vector<std::string> states, tags;
  std::int64_t older_than_s = 0, newer_than_s = 0;
  std::uint32_t limit = 100;
  bool is_forced = false, starts_over = false, is_for_all = false, is_confirmed = false;

  /// The action "list" selects only by state.
  [[nodiscard]] bool needs_scan() const {
    return !kind.empty() || !tags.empty() || older_than_s != 0 || newer_than_s != 0;
  }
  [[nodiscard]] bool has_selection() const { return needs_scan() || !states.empty() || is_for_all; }

  [[nodiscard]] std::string requested_action() const {
    if (action != "retry") return action;
    return starts_over ? "start_over" : "resume";
  }
};

void add_workflow_filters(CLI::App& command, workflow_arguments& args) {
  const auto add_age = [&](const std::string& name, std::int64_t& age, const std::string& help) {
    command.add_option(name, age, help)->transform(CLI::Validator{convert_age, ""})->type_name("AGE");
  };
  command.add_option("--kind", args.kind, "Select workflows of this kind");
  command.add_option("--state", args.states, "Select workflows in these states")
      ->delimiter(',')
      ->check(CLI::IsMember({"running", "waiting", "paused", "completed", "failed", "cancelled"}));
  command.add_option("--tag", args.tags, "Select workflows that have this tag")->allow_extra_args(false);
  add_age("--older-than", args.older_than_s,
          "Select workflows that started longer ago than this, such as 7d");
  add_age("--newer-than", args.newer_than_s, "Select workflows that started more recently than this");
}

/// Passes each selected workflow to `visit`, until that returns false.
void visit_workflows(const cluster::common_options& common, const workflow_arguments& args,
                     const std::function<bool(const ordered_json&)>& visit) {
  std::string cursor;
  for (const char character : args.id)
    cursor += character == '%' ? std::string{"%25"} : std::string{character};
  bool is_first = true;
  do {
    ordered_json request{{"action", "find"},
                         {"kind", args.kind},
                         {"states", args.states},
                         {"older_than_s", args.older_than_s},
                         {"newer_than_s", args.newer_than_s},
                         {"skips_ended_children", args.action == "retry"},
                         {"after", cursor}};
    if (!args.tags.empty()) request["tags"] = args.tags;  // Earlier releases refuse this field.
    const auto page = ask_part(common, workflow_admin_name, request);
    if (std::exchange(is_first, false) && page.contains("note"))
      std::cerr << cluster::one_line(text_of_cell(page.at("note"))) << '\n';
    for (const auto& workflow : page.at("workflows"))
      if (!visit(workflow)) return;
    cursor = page.at("next");
  } while (!cursor.empty());
}

ordered_json list_by_scan(const cluster::common_options& common, const workflow_arguments& args) {
  auto rows = ordered_json::array();
  bool has_more = false;
  visit_workflows(common, args, [&](const ordered_json& workflow) {
    has_more = rows.size() == args.limit;
    if (!has_more) rows.push_back(workflow);
    return !has_more;
  });
  return {{"workflows", rows}, {"has_more", has_more}};
}

std::vector<std::string> states_for_change(const workflow_arguments& args) {
  if (!args.states.empty()) return args.states;
  if (args.action == "cancel") return {"running", "waiting", "paused"};
  if (args.action == "purge") return {"completed", "failed", "cancelled"};
  if (args.starts_over) return {"failed", "cancelled"};
  return {"paused", "failed"};
}

void change_selected_workflows(const cluster::common_options& common, workflow_arguments args) {
  args.states = states_for_change(args);
  std::vector<std::string> ids;
  visit_workflows(common, args, [&](const ordered_json& workflow) {
    ids.push_back(workflow.at("id"));
    return true;
  });
  const auto effect = args.starts_over ? "run all their steps again" : args.action + " them";
  if (!common.json)
    std::cout << ids.size() << " selected"
              << (args.is_confirmed || ids.empty() ? "" : "; add --yes to " + effect) << std::endl;
  std::uint64_t changed = 0, failed = 0;
  auto errors = ordered_json::array();
  for (std::size_t first = 0; args.is_confirmed && first < ids.size(); first += workflows_per_change) {
    const auto batch = std::span{ids}.subspan(first, std::min(workflows_per_change, ids.size() - first));
    const auto reply = ask_part(common, workflow_admin_name,
                                {{"action", args.requested_action()},
                                 {"ids", std::vector(batch.begin(), batch.end())},
                                 {"states", args.states},
                                 {"is_forced", args.is_forced}});
    changed += reply.at("changed").get<std::uint64_t>();
    for (const auto& error : reply.at("errors"))
      if (++failed <= workflow_errors_shown) errors.push_back(error);
  }
  print_reply(common,
              {{"selected", ids.size()}, {"changed", changed}, {"failed", failed}, {"errors", errors}}, [&] {
                if (args.is_confirmed) std::cout << changed << " changed\n";
                if (const auto rest = ids.size() - changed - failed; args.is_confirmed && rest > 0)
                  std::cout << rest << " needed no change, or had left the selected states\n";
                if (failed > 0) print_rows(errors, {"id", "problem"});
              });
  if (failed > 0)
    throw cluster::failure{cluster::exit_code::unhealthy,
                           std::to_string(failed) + " of the selected workflows could not be changed"};
}

void print_workflow_details(const ordered_json& reply) {
  auto fields = ordered_json::array();
  for (const auto& [name, value] : reply.items())
    if (name != "steps") fields.push_back({{"field", name}, {"value", value}});
  print_rows(fields, {"field", "value"});
  std::cout << '\n';
  auto steps = reply.at("steps");
  for (auto& step : steps) {
    if (step.value("is_compensation", false)) step["note"] = "compensation";
    if (step["task"].is_string()) step["note"] = "task " + step["task"].get<std::string>();
  }
  print_rows(steps,
             {"entry", "kind", "name", "state", "failures", "due", "started", "took_ms", "note", "problem"});
}

void print_workflow_reply(const std::string& action, const ordered_json& reply) {
  if (action == "count") {
    print_rows(reply.at("states"), {"state", "workflows"});
  } else if (action == "list") {
    print_rows(reply.at("workflows"), {"id", "kind", "state", "started", "at", "problem"});
    if (reply.at("has_more")) std::cout << "There may be more; pass the last ID with --after.\n";
  } else if (action == "show") {
    print_workflow_details(reply);
  } else {
    std::cout << reply.at("changed") << " changed\n";
    if (reply.contains("note")) std::cout << text_of_cell(reply.at("note")) << '\n';
  }
}

void run_workflow_action(const cluster::common_options& common, const workflow_arguments& args) {
  if (args.action == "cancel" || args.action == "retry" || args.action == "purge") {
    if (args.id.empty() != args.has_selection())
      throw CLI::ValidationError{"expected either an ID, or --all or a filter such as --state"};
    if (args.has_selection()) return change_selected_workflows(common, args);
  }
  const auto reply = args.needs_scan() ? list_by_scan(common, args)
                                       : ask_part(common, workflow_admin_name,
                                                  {{"action", args.requested_action()},
                                                   {"id", args.id},
                                                   {"states", args.states},
                                                   {"limit", args.limit},
                                                   {"signal", args.signal},
                                                   {"value", args.value},
                                                   {"is_forced", args.is_forced}});
  print_reply(common, reply, [&] { print_workflow_reply(args.action, reply); });
}

}  // namespace

int run_workflows_command(int argc, char** argv) {
  CLI::App app{"Inspect and manage workflows", cluster::program_name() + " workflows"};
  app.fallthrough();
  workflow_arguments args;
  const auto add_action = [&](const std::string& verb, const std::string& help) {
    return app.add_subcommand(verb, help)->callback([&args, verb] { args.action = verb; });
  };
  const auto add_action_with_id = [&](const std::string& verb, const std::string& help) {
    auto* command = add_action(verb, help);
    command->add_option("ID", args.id, "ID of the workflow")->required();
    return command;
  };
  const auto add_change = [&](const std::string& verb, const std::string& help) {
    auto* command = add_action(verb, help);
    command->add_option("ID", args.id, "ID of the workflow, unless you select several");
    add_workflow_filters(*command, args);
    command->add_flag("--all", args.is_for_all, "Select all workflows to which the command applies");
    command->add_flag("--yes", args.is_confirmed,
                      "Change the selected workflows instead of only counting them");
    return command;
  };
  add_action("count", "Count the workflows in each state (default)");
  auto* list = add_action("list", "List workflows in the order of their IDs");
  add_workflow_filters(*list, args);
  list->add_option("--after", args.id, "Start after this ID");
  list->add_option("--limit", args.limit, "Maximum number of workflows")
      ->check(CLI::Range(1, 500))
      ->capture_default_str();
  add_action_with_id("show", "Show a workflow with its input, result and steps");
  auto* send = add_action_with_id("signal", "Send a signal to a workflow");
  send->add_option("SIGNAL", args.signal, "Type of the signal, as listed in workflow_for()")->required();
  send->add_option("JSON", args.value, "Fields of the signal")->capture_default_str();
  add_change("cancel", "Stop workflows and run their compensations")
      ->add_flag("--force", args.is_forced, "End them at once, without compensation");
  add_change("retry",
             "Resume paused workflows, end backoffs, or repeat the step at which a workflow has failed")
      ->add_flag("--start-over", args.starts_over,
                 "Run all steps of failed or cancelled workflows again, with new idempotency keys");
  add_change("purge", "Delete finished workflows, so that their IDs can be used again");

  cluster::common_options common;
  return run_part_command(app, argc, argv, common, [&] { run_workflow_action(common, args); });
}

}  // namespace bulwark
