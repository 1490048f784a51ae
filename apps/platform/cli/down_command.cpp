// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <iostream>
#include <thread>

#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
#include "bulwark/cluster/directory_lock.hpp"
#include "command_registry.hpp"
#include "node_requests.hpp"

namespace bulwark::cluster {

using namespace std::chrono_literals;

namespace {

/// Limits the wait for a launcher to exit after its response, or after another command has stopped it.
constexpr auto launcher_end_limit = 10s;

/// Returns whether a launcher was running. If so, it has exited and closed its sockets, locks and streams.
bool stop_launcher(const cluster_directory& directory, std::chrono::milliseconds timeout) {
  for (const auto deadline = std::chrono::steady_clock::now() + launcher_end_limit;;) {
    const auto launcher = listener_in(directory.root());
    const auto answer = ask({directory.root(), R"({"do":"down"})"}, timeout);
    if (answer.how != control_answer::outcome::absent) {
      require_answer(answer, "the launcher of " + directory.root().string(),
                     "it may be suspended; its pid is in up.lock");
      if (await_end(launcher, launcher_end_limit)) return true;
      throw failure(exit_code::unhealthy, "all nodes have exited, but their launcher is still running",
                    "it may be blocked writing its output; its pid is in up.lock");
    }
    // A launcher that is starting or exiting holds the lock but does not listen.
    if (!directory_lock::is_held(directory) || std::chrono::steady_clock::now() >= deadline) return false;
    std::this_thread::sleep_for(20ms);
  }
}

}  // namespace

exit_code run_down(const common_options& common) {
  const auto directory = resolve_cluster(common);
  require_launcher(directory);
  if (!directory.contact()) require_config(directory);
  const bool was_running = stop_launcher(directory, std::max(common.timeout, 120000ms));
  if (common.json)
    std::cout << compact({{"ok", true}, {"was_running", was_running}}) << std::endl;
  else
    std::cout << (was_running ? "stopped the cluster in " : "nothing runs in ") << directory.root().string()
              << std::endl;
  return exit_code::ok;
}

void declare_down_command(command_registry& commands) {
  commands.add({help_topic::local, 20}, "down", "Stop a local cluster and keep its data", run_down);
}

}  // namespace bulwark::cluster
