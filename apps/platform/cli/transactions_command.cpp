// SPDX-License-Identifier: BSD-3-Clause
#include <CLI/CLI.hpp>
#include <iostream>

#include "admin/job_admin_service_name.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "bulwark/jobs_command.hpp"
#include "part_command.hpp"

namespace bulwark {

int run_transactions_command(int argc, char** argv) {
  CLI::App app{
      "Show the keys that wait for the decision of a transaction or have undelivered messages, up to 1000 "
      "per keyed service",
      cluster::program_name() + " transactions"};
  cluster::common_options common;
  return run_part_command(app, argc, argv, common, [&] {
    const auto reply = ask_part(common, transaction_admin_name, {});
    print_reply(common, reply, [&] {
      std::cout << "Keys in doubt: " << reply.at("in_doubt").size() << '\n';
      if (!reply.at("in_doubt").empty()) print_rows(reply.at("in_doubt"), {"transaction", "service", "key"});
      std::cout << "Keys with undelivered messages: " << reply.at("outboxes").size() << '\n';
      if (!reply.at("outboxes").empty())
        print_rows(reply.at("outboxes"), {"service", "key", "messages", "next_receiver"});
    });
  });
}

}  // namespace bulwark
