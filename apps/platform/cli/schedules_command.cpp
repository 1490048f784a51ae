// SPDX-License-Identifier: BSD-3-Clause
#include <CLI/CLI.hpp>
#include <iostream>

#include "admin/job_admin_service_name.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "bulwark/jobs_command.hpp"
#include "part_command.hpp"

namespace bulwark {

int run_schedules_command(int argc, char** argv) {
  CLI::App app{"Show the application's schedules with their last and next times",
               cluster::program_name() + " schedules"};
  cluster::common_options common;
  return run_part_command(app, argc, argv, common, [&] {
    const auto reply = ask_part(common, schedule_admin_name, {});
    print_reply(common, reply, [&] {
      print_rows(reply.at("schedules"), {"name", "cron", "time_zone", "next", "fired", "skipped", "last_id"});
    });
  });
}

}  // namespace bulwark
