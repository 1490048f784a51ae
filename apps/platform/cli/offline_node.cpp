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

constexpr std::chrono::minutes replay_timeout{30};
constexpr std::chrono::milliseconds replay_poll_interval{20};
constexpr std::chrono::seconds offline_status_timeout{2};
constexpr std::chrono::seconds offline_stop_timeout{10};  ///< After this time, the node is killed.

failure cannot_start(const std::string& id, const std::string& reason) {
  return {exit_code::unhealthy, id + " is not running and cannot be started: " + reason};
}

/// Returns why the node is waiting, if it has just reported that, or else an empty string. One read is
/// enough, because the node writes each line atomically.
std::string read_wait_reason(child_process& node) {
  std::string output(PIPE_BUF, '\0');
  output.resize(std::max<ssize_t>(::read(node.output().get(), output.data(), output.size()), 0));
  if (!output.starts_with(launcher_link::waits)) return {};
  return output.substr(0, output.find('\n')).substr(launcher_link::waits.size());
}

child_command offline_command(const cluster_directory& directory, const std::string& id) {
  launcher_options launch{.directory = directory,
                          .config = require_config(directory),
                          .program = own_program(),
                          .node_arguments = {},
                          .policy = {},
                          .on_event = {}};
  const auto& node = require_node(launch.config, id);
  if (const auto conflict = port_trouble(node); !conflict.empty()) throw cannot_start(id, conflict);
  note_lost_data(directory, launch.config, node);
  return {launch.program, node_command_line(launch, node), directory.node_log(id)};
}

bool has_replayed(const nlohmann::json& status) {
  const auto applied = field<std::uint64_t>(status, "applied");
  return has_read_its_log(status) && applied && applied >= field<std::uint64_t>(status, "chosen");
}

}  // namespace

// A node reports no voters until it has read its log.
bool has_read_its_log(const nlohmann::json& status) {
  return !status.value("voters", nlohmann::json{}).empty();
}

offline_node::offline_node(const cluster_directory& directory, const std::string& id)
    : lock_{directory}, data_{directory.node_data(id)}, process_{offline_command(directory, id)} {
  const auto deadline = std::chrono::steady_clock::now() + replay_timeout;
  while (!has_replayed(parse_object(ask({data_, R"({"do":"status"})"}, offline_status_timeout).line))) {
    if (const auto end = process_.reap_if_ended())
      throw cannot_start(id, explain_end(process_, *end, directory.node_log(id), {}).reason);
    if (const auto reason = read_wait_reason(process_); !reason.empty()) throw cannot_start(id, reason);
    if (std::chrono::steady_clock::now() > deadline)
      throw failure(exit_code::unhealthy, id + " has not read its log within half an hour",
                    "see " + directory.node_log(id).string());
    std::this_thread::sleep_for(replay_poll_interval);
  }
}

offline_node::~offline_node() {
  const auto running = listener_in(data_);
  process_.send(SIGTERM);
  await_end(running, offline_stop_timeout);
}

}  // namespace bulwark::cluster
