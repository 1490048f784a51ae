// SPDX-License-Identifier: BSD-3-Clause
#include "up_line.hpp"

#include <filesystem>
#include <utility>

namespace bulwark {

up_line::up_line(cluster::node_line_reader drain_time) { options_.drain_time = std::move(drain_time); }

cluster::up_options up_line::chosen(std::chrono::seconds wait) const {
  auto result = options_;
  result.wait = wait;
  result.node_arguments.insert(result.node_arguments.end(), extra_arguments_.begin(), extra_arguments_.end());
  return result;
}

/// An option that every node gets as it is.
void up_line::add_passed_on(CLI::App& up, const std::string& name, const std::string& help) {
  up.add_option_function<std::string>(
      name,
      [this, name](const std::string& value) {
        options_.node_arguments.insert(options_.node_arguments.end(), {name, value});
      },
      help + " (given to every node)");
}

void up_line::add_shape(CLI::App& to) {
  auto& wish = options_.wish;
  to.add_option("--nodes", wish.nodes, "Number of nodes; 5 for a new cluster, later it is fixed");
  to.add_option("--voters", wish.voters,
                "How many of the nodes vote at first, n1 to nN; the others follow (default: all)");
  to.add_option("--accept-quorum", wish.accept_quorum,
                "So many of the N voters make a write, N + 1 - so many elect a leader (default: a majority)");
  to.add_option("--base-port", wish.base_port,
                "P (default 7000): node i uses P+i for its peers and P+100+i for RESP");
}

void up_line::add_to(CLI::App& up) {
  add_shape(up);
  up.add_flag("-d,--detach", options_.detach, "Run in the background; return once the cluster is ready");
  up.add_flag("--tls", options_.wish.tls,
              "Nodes talk by TLS, with certificates made in DIR/tls; a cluster begun so stays so");
  up.add_option("--restore", options_.restore, "Begin a new cluster with the state in this file")
      ->check(CLI::ExistingFile);
  add_passed_on(up, "--interval-ms", "Time between heartbeats");
  add_passed_on(up, "--timeout-ms", "A peer not heard for interval + timeout is faulty");
  add_passed_on(up, "--election-timeout-ms", "A leader not heard for interval + this is replaced");
  add_passed_on(up, "--lease-ms",
                "The leader reads by leases of this length; 0, the default: it asks others");
  add_passed_on(up, "--replace-after-s",
                "A voter down for so long (default 30) is replaced by a node without a vote; 0: never");
  add_passed_on(up, "--sessions", "Session workers per node");
  add_passed_on(up, "--log-level", "trace, debug, info, warn, error");
  add_passed_on(up, "--log-format", "text or json");
  up.add_option_function<std::string>(
      "--config",
      [this](const std::string& file) {
        options_.node_arguments.insert(options_.node_arguments.end(),
                                       {"--config", std::filesystem::absolute(file).string()});
      },
      "TOML file with options of a node (given to every node)");
  up.add_option("node_options", extra_arguments_, "After --: more options for every node")
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
}

}  // namespace bulwark
