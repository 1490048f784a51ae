// SPDX-License-Identifier: BSD-3-Clause
#include "offline_node.hpp"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <climits>
#include <csignal>
#include <thread>

#include "admin/json_fields.hpp"
#include "admin/node_disks.hpp"
#include "bulwark/cluster/control_client.hpp"
#include "bulwark/cluster/failure.hpp"
#include "bulwark/cluster/launcher.hpp"
#include "bulwark/cluster/launcher_link.hpp"
#include "bulwark/cluster/ports.hpp"
#include "launcher/node_end.hpp"

namespace bulwark::cluster {

namespace {

constexpr std::chrono::minutes replay_limit{30};
constexpr std::chrono::milliseconds replay_look_interval{20};
constexpr std::chrono::seconds lone_answer_limit{2};
constexpr std::chrono::seconds lone_stop_limit{10};  ///< then it is killed

failure cannot_start(const std::string& id, const std::string& why) {
  return {exit_code::unhealthy, id + " does not run, and cannot be started: " + why};
}

/// Empty unless the node has just said that it waits. It writes each line at once.
std::string what_it_waits_for(child_process& node) {
  std::string said(PIPE_BUF, '\0');
  said.resize(std::max<ssize_t>(::read(node.output().get(), said.data(), said.size()), 0));
  if (!said.starts_with(launcher_link::waits)) return {};
  return said.substr(0, said.find('\n')).substr(launcher_link::waits.size());
}

child_command lone_command(const cluster_directory& directory, const std::string& id) {
  launcher_options launch{.directory = directory,
                          .config = require_config(directory),
                          .program = own_program(),
                          .node_arguments = {},
                          .policy = {},
                          .on_event = {}};
  const auto& node = require_node(launch.config, id);
  if (const auto taken = port_trouble(node); !taken.empty()) throw cannot_start(id, taken);
  note_lost_data(directory, launch.config, node);
  return {launch.program, node_command_line(launch, node), directory.node_log(id)};
}

bool has_replayed(const nlohmann::json& status) {
  const auto applied = field<std::uint64_t>(status, "applied");
  return has_read_its_log(status) && applied && applied >= field<std::uint64_t>(status, "chosen");
}

}  // namespace

// Until then it knows no voters.
bool has_read_its_log(const nlohmann::json& status) {
  return !status.value("voters", nlohmann::json{}).empty();
}

offline_node::offline_node(const cluster_directory& directory, const std::string& id)
    : lock_{directory}, data_{directory.node_data(id)}, process_{lone_command(directory, id)} {
  const auto until = std::chrono::steady_clock::now() + replay_limit;
  while (!has_replayed(parse_object(ask({data_, R"({"do":"status"})"}, lone_answer_limit).line))) {
    if (const auto end = process_.reap_if_ended())
      throw cannot_start(id, explain_end(process_, *end, directory.node_log(id), {}).reason);
    if (const auto why = what_it_waits_for(process_); !why.empty()) throw cannot_start(id, why);
    if (std::chrono::steady_clock::now() > until)
      throw failure(exit_code::unhealthy, id + " has not read its log within half an hour",
                    "see " + directory.node_log(id).string());
    std::this_thread::sleep_for(replay_look_interval);
  }
}

offline_node::~offline_node() {
  const auto running = listener_in(data_);
  process_.send(SIGTERM);
  await_end(running, lone_stop_limit);
}

}  // namespace bulwark::cluster
