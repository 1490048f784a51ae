// SPDX-License-Identifier: BSD-3-Clause
#include <CLI/CLI.hpp>
#include <iostream>

#include "admin/job_admin_service_name.hpp"
#include "bulwark/cluster/plain_text.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "bulwark/jobs_command.hpp"
#include "part_command.hpp"

namespace bulwark {

namespace {

struct schedule_arguments {
  std::string action = "list", name, from, to;
  bool is_forced = false, is_confirmed = false, cancels = false;
};

nlohmann::ordered_json schedule_request_for(const schedule_arguments& args) {
  if (args.action == "list") return {};
  if (args.cancels) return {{"action", "cancel_backfill"}, {"name", args.name}};
  nlohmann::ordered_json request{{"action", args.action}, {"name", args.name}, {"is_forced", args.is_forced}};
  if (args.action != "backfill") return request;
  if (args.from.empty() || args.to.empty())
    throw CLI::ValidationError{"expected --from and --to, or --cancel"};
  request.update({{"from", args.from}, {"to", args.to}, {"is_confirmed", args.is_confirmed}});
  return request;
}

void print_schedule_reply(const schedule_arguments& args, const nlohmann::ordered_json& reply) {
  if (args.action == "list") {
    print_rows(reply.at("schedules"), {"name", "cron", "time_zone", "next", "fired", "skipped", "last_id",
                                       "state", "backfills_until", "problem"});
  } else if (reply.contains("id")) {
    std::cout << "started " << cluster::one_line(text_of_cell(reply.at("id"))) << '\n';
  } else if (!reply.contains("selected")) {
    std::cout << reply.at("changed") << " changed\n";
  } else if (reply.at("selected") == 0) {
    std::cout << "the schedule has no time in this range\n";
  } else {
    std::cout << reply.at("selected") << " selected; "
              << (args.is_confirmed ? "the backfill has begun" : "add --yes to run them") << '\n';
  }
}

}  // namespace

int run_schedules_command(int argc, char** argv) {
  CLI::App app{"Show and manage the application's schedules", cluster::program_name() + " schedules"};
  app.fallthrough();
  schedule_arguments args;
  const auto add_change = [&](const std::string& verb, const std::string& help) {
    auto* command = app.add_subcommand(verb, help)->callback([&args, verb] { args.action = verb; });
    command->add_option("NAME", args.name, "Name of the schedule")->required();
    return command;
  };
  app.add_subcommand("list", "Show the schedules with their last and next times (default)");
  add_change("pause", "Skip the schedule's times until it is resumed; a backfill goes on");
  add_change("resume", "Let a paused schedule fire again, from its next time on");
  add_change("run", "Start a run now")
      ->add_flag("--force", args.is_forced, "Start it even if the previous run is unfinished");
  auto* backfill = add_change("backfill", "Start a run for each of the schedule's times in a past range");
  auto* from = backfill->add_option("--from", args.from, "Start of the range, such as 2030-01-01T00:00:00Z");
  auto* to = backfill->add_option("--to", args.to, "End of the range, which is included");
  backfill->add_flag("--yes", args.is_confirmed, "Start the runs instead of only counting them");
  backfill->add_flag("--cancel", args.cancels, "Start no more runs of the backfill in progress")
      ->excludes(from, to);

  cluster::common_options common;
  return run_part_command(app, argc, argv, common, [&] {
    const auto reply = ask_part(common, schedule_admin_name, schedule_request_for(args));
    print_reply(common, reply, [&] { print_schedule_reply(args, reply); });
  });
}

}  // namespace bulwark
