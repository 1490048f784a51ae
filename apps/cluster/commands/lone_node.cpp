// SPDX-License-Identifier: BSD-3-Clause
#include "lone_node.hpp"

#include <chrono>
#include <csignal>
#include <thread>

#include "bulwark/cluster/control_client.hpp"
#include "bulwark/cluster/failure.hpp"
#include "bulwark/cluster/launcher.hpp"
#include "bulwark/cluster/ports.hpp"
#include "control/json_fields.hpp"
#include "directory/node_disks.hpp"
#include "launcher/node_end.hpp"

namespace bulwark::cluster {

namespace {

constexpr std::chrono::minutes replay_limit{30};
constexpr std::chrono::milliseconds replay_look_interval{20};
constexpr std::chrono::seconds lone_answer_limit{2};
constexpr std::chrono::seconds lone_stop_limit{10};  ///< then it is killed

child_command lone_command(const cluster_directory& directory, const std::string& id) {
  launcher_options launch{.directory = directory,
                          .config = require_config(directory),
                          .program = own_program(),
                          .node_arguments = {},
                          .policy = {},
                          .on_event = {}};
  const auto& node = require_node(launch.config, id);
  if (const auto taken = port_trouble(node); !taken.empty())
    throw failure(exit_code::unhealthy, id + " does not run, and cannot be started: " + taken);
  note_lost_data(directory, launch.config, node);
  return {launch.program, node_command_line(launch, node), directory.node_log(id)};
}

/// While it reads its log, a node knows no voters.
bool has_replayed(const nlohmann::json& status) {
  const auto applied = field<std::uint64_t>(status, "applied");
  return applied && applied >= field<std::uint64_t>(status, "chosen") &&
         !status.value("voters", nlohmann::json{}).empty();
}

}  // namespace

lone_node::lone_node(const cluster_directory& directory, const std::string& id)
    : lock_{directory}, data_{directory.node_data(id)}, process_{lone_command(directory, id)} {
  const auto until = std::chrono::steady_clock::now() + replay_limit;
  while (!has_replayed(parse_object(ask({data_, R"({"do":"status"})"}, lone_answer_limit).line))) {
    if (const auto end = process_.reap_if_ended())
      throw failure(exit_code::unhealthy, id + " does not run, and cannot be started: " +
                                              explain_end(process_, *end, directory.node_log(id), {}).reason);
    if (std::chrono::steady_clock::now() > until)
      throw failure(exit_code::unhealthy, id + " has not read its log within half an hour",
                    "see " + directory.node_log(id).string());
    std::this_thread::sleep_for(replay_look_interval);
  }
}

lone_node::~lone_node() {
  const auto running = listener_in(data_);
  process_.send(SIGTERM);
  await_end(running, lone_stop_limit);
}

}  // namespace bulwark::cluster
