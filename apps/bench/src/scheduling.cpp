// SPDX-License-Identifier: BSD-3-Clause
#include "scheduling.hpp"

#include <algorithm>
#include <ctime>
#include <future>
#include <stdexcept>
#include <string>
#include <thread>

namespace bulwark::bench {

namespace {

using namespace std::chrono_literals;

duration processor_time_of(const load::node_process& node) {
  clockid_t clock{};
  timespec used{};
  if (node.pid <= 0 || ::clock_getcpuclockid(node.pid, &clock) != 0 || ::clock_gettime(clock, &used) != 0)
    throw std::runtime_error{node.id + " has no process"};
  return std::chrono::seconds{used.tv_sec} + std::chrono::nanoseconds{used.tv_nsec};
}

double p99_ms_of(const loop_options& puts) {
  const auto measured = run_closed_loop(puts);
  if (measured.errors > 0) throw std::runtime_error{"a put failed: " + measured.first_error};
  return measured.latencies.quantile(0.99) / std::chrono::duration<double, std::milli>{1};
}

/// Blocks all workers of the node. Returns the milliseconds until all their callers have received an error.
double block_workers(const load::local_cluster& cluster, const std::string& node, duration length) {
  const auto result = cluster.command({"ask", "foreman/" + node.substr(1), std::to_string(length / 1ms)});
  if (!result.out.ends_with(" 0 done, 20 hung, 0 failed\n"))
    throw std::runtime_error{"expected the hung workers of --program bulwark-sleepers: " + result.out +
                             result.err};
  return std::stod(result.out);
}

}  // namespace

figure measure_idle(const load::local_cluster& cluster, duration length, unsigned rounds) {
  figure share{"idle_percent_of_a_core"};
  const auto nodes = cluster.processes();
  std::this_thread::sleep_for(2s);  // Let the startup activity finish.
  for (unsigned round = 0; round < rounds; ++round) {
    std::vector<duration> before(nodes.size());
    std::ranges::transform(nodes, before.begin(), processor_time_of);
    std::this_thread::sleep_for(length);
    for (std::size_t i = 0; i < nodes.size(); ++i)
      share.values.push_back(100.0 * (processor_time_of(nodes[i]) - before[i]) / length);
  }
  return share;
}

std::vector<figure> measure_blocked(const load::local_cluster& cluster, const loop_options& puts,
                                    unsigned rounds) {
  figure baseline{"put_p99_ms"}, blocked{"put_p99_ms_while_blocked"}, ratio{"put_p99_ratio"},
      notified{"callers_told_ms"};
  const auto sleep = std::max<duration>(puts.length, 2s) + 1s;
  for (unsigned round = 0; round < rounds; ++round) {
    baseline.values.push_back(p99_ms_of(puts));
    const auto awake_at = std::chrono::steady_clock::now() + sleep + 200ms;
    std::vector<std::future<double>> callers;
    for (const auto& node : cluster.ids())
      callers.push_back(std::async(std::launch::async, block_workers, std::cref(cluster), node, sleep));
    blocked.values.push_back(p99_ms_of(puts));
    ratio.values.push_back(blocked.values.back() / baseline.values.back());
    for (auto& caller : callers) notified.values.push_back(caller.get());
    if (const auto status = cluster.command({"status"}); status.exit_code != 0)
      throw std::runtime_error{"while handlers block: " + status.out + status.err};
    std::this_thread::sleep_until(awake_at);
  }
  return {baseline, blocked, ratio, notified};
}

}  // namespace bulwark::bench
