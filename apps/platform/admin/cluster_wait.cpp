// SPDX-License-Identifier: BSD-3-Clause
#include "cluster_wait.hpp"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <thread>

#include "bulwark/cluster/cluster_view.hpp"

namespace bulwark::cluster {

namespace {

/// Whether the running nodes reach each other and follow one leader. A new one may not answer yet.
bool is_connected(const cluster_view& view) {
  const auto is_running = [](const node_view& node) { return node.answered || node.state == "up"; };
  auto running = view.nodes | std::views::filter(is_running);
  const auto is_missed = [&](const peer_view& peer) {
    return !peer.is_well() && std::ranges::contains(running, peer.id, &node_view::id);
  };
  return std::ranges::all_of(running, [&](const node_view& node) {
    return node.leader && node.leader == running.front().leader &&
           std::ranges::none_of(node.peers, is_missed);
  });
}

/// Observes the cluster until it is as wanted, nobody answers, or `time_limit` has passed.
cluster_view observe_until(const cluster_directory& directory, std::chrono::milliseconds timeout,
                           std::chrono::seconds time_limit, bool (*is_as_wanted)(const cluster_view&)) {
  constexpr std::chrono::milliseconds pause_max{160};
  auto view = observe(directory, timeout);
  const auto deadline = std::chrono::steady_clock::now() + time_limit;
  for (std::chrono::milliseconds pause{20};
       view.any_answer() && !is_as_wanted(view) && std::chrono::steady_clock::now() < deadline;
       pause = std::min(2 * pause, pause_max)) {
    std::this_thread::sleep_for(pause);
    view = observe(directory, timeout);
  }
  return view;
}

}  // namespace

cluster_view observe_after_election(const cluster_directory& directory, std::chrono::milliseconds timeout) {
  return observe_until(directory, timeout, std::chrono::seconds{2},
                       [](const cluster_view& view) { return !view.leader().empty(); });
}

void await_connections(const cluster_directory& directory) {
  observe_until(directory, std::chrono::seconds{1}, std::chrono::seconds{3}, is_connected);
}

}  // namespace bulwark::cluster
