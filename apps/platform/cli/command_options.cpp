// SPDX-License-Identifier: BSD-3-Clause
#include "command_options.hpp"

#include <filesystem>
#include <iostream>

#include "bulwark/cluster/own_command.hpp"
#include "bulwark/cluster/program_name.hpp"

namespace bulwark::cluster {

void add_common_options(CLI::App& command, common_options& common, std::string& format, std::string* node) {
  command
      .add_option("--dir", common.directory,
                  "Directory of the cluster or node (default: " + program_name() +
                      "/default in $XDG_STATE_HOME or ~/.local/state)")
      ->type_name("DIR");
  const std::string at_help =
      node ? "Node to send from (default: the first that is up), or an admin address as HOST:PORT"
           : "Admin address of any node, as HOST:PORT, to reach a remote cluster";
  command.add_option("--at", at_help)->type_name("TEXT")->each([&common, node](const std::string& value) {
    if (node && !value.contains(':')) {
      *node = value;
    } else {
      common.at = value;
    }
    if (!common.at.empty()) repeat_in_advice("--at", common.at);
  });
  command
      .add_option("--context", common.context, "Name of the cluster to use, if you have logged in to several")
      ->each([](const std::string& name) { repeat_in_advice("--context", name); });
  command
      .add_option("--token-file", common.token_file,
                  "File with a user's token, to use with --at instead of logging in")
      ->type_name("FILE")
      ->each([](const std::string& path) {
        // A token that was pasted in place of its file must not be printed.
        if (std::error_code ignored; std::filesystem::exists(path, ignored))
          repeat_in_advice("--token-file", path);
      });
  add_output_option(command, format);
  command
      .add_option_function<int>(
          "--timeout", [&common](int ms) { common.timeout = std::chrono::milliseconds{ms}; },
          "Milliseconds to wait for each response (default 500)")
      ->check(CLI::Range(1, 3600000));
  command.add_flag("--no-color", common.no_colour,
                   "Disable colours (automatic if NO_COLOR is set or output is not a terminal)");
}

void add_output_option(CLI::App& command, std::string& format) {
  command.add_option("-o,--output", format, "Output format (default table)")->type_name("{table,json}");
}

void add_node_argument(CLI::App& command, std::string& node) {
  command.add_option("NODE", node, "Name of the node, such as n2")->required();
}

void add_wait_option(CLI::App& command, std::chrono::seconds& wait, const std::string& help) {
  command
      .add_option_function<int>(
          "--wait", [&wait](int seconds) { wait = std::chrono::seconds{seconds}; },
          help + " (default " + std::to_string(wait.count()) + ")")
      ->check(CLI::Range(1, 86400));
}

void add_new_cluster_options(CLI::App& command, cluster_wish& wish, bool has_store) {
  command.add_option("--nodes", wish.nodes, "Number of nodes of a new cluster (default 5)");
  command.add_option("--voters", wish.voters,
                     "Number of nodes that vote initially; the rest only replicate (default: all)");
  command.add_option(
      "--accept-quorum", wish.accept_quorum,
      "Votes Q that a write needs; of N voters, an election then needs N+1-Q (default: a majority)");
  command.add_option("--base-port", wish.base_port,
                     std::string{"Base port P (default 7000): node i uses P+i for other nodes"} +
                         (has_store ? " and P+100+i for Redis clients" : ""));
}

void set_details(CLI::App& command, const std::string& details) { command.footer(in_own_words(details)); }

void warn_about_remote_options(const CLI::App& command) {
  for (const auto* name : remote_option_names) {
    for (const auto* level = &command; level; level = level->get_parent()) {
      const auto* option = level->get_option_no_throw(name);
      if (!option || option->count() == 0) continue;
      std::cerr << "warning: " << name << " has no effect on this command\n";
      break;
    }
  }
}

}  // namespace bulwark::cluster
