// SPDX-License-Identifier: BSD-3-Clause
#include "peer_clocks.hpp"

#include <algorithm>
#include <caf/actor_system.hpp>
#include <cstdlib>
#include <mutex>
#include <string>

#include "bulwark/actors/cluster_time.hpp"
#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/actors/unix_time.hpp"

namespace bulwark {

namespace {

constexpr std::int64_t confirmed_bit = std::int64_t{1} << 62;

struct shared_cluster_clock {
  std::mutex mutex;
  cluster_clock clock;
};

time_range cluster_time_given(std::int64_t own_unix_ms, instant now) {
  auto& shared = process_local<shared_cluster_clock>();
  const std::lock_guard guard{shared.mutex};
  return shared.clock.read(own_unix_ms, now);
}

std::string rounded_seconds_text(std::int64_t difference_ms) {
  return std::to_string((std::abs(difference_ms) + 500) / 1000) + " s";
}

/// Returns an empty string if the clocks agree.
std::string describe_clock_problem(std::int64_t own_ms, const time_range& agreed) {
  if (agreed.width_ms() > 0)
    return "this node's clock differs by " + rounded_seconds_text(agreed.width_ms()) +
           " from half of the nodes, so timers may be late or early; synchronize the clocks, for example "
           "with NTP";
  if (own_ms == agreed.likely_ms) return {};
  return "this node's clock is " + rounded_seconds_text(own_ms - agreed.likely_ms) +
         (own_ms > agreed.likely_ms ? " ahead of" : " behind") +
         " most other nodes, so its timers and retentions follow theirs; synchronize it, for example with "
         "NTP";
}

}  // namespace

time_range cluster_time() { return cluster_time_given(unix_ms(), steady_now()); }

time_range cluster_time(caf::actor_system& system) {
  if (!has_virtual_time(system) || is_simulated()) return cluster_time();
  const auto now_ms = std::chrono::floor<std::chrono::milliseconds>(system.clock().now().time_since_epoch());
  return {now_ms.count(), now_ms.count(), now_ms.count()};
}

std::int64_t own_clock_reading() {
  const auto own_ms = std::max<std::int64_t>(unix_ms(), 1);
  auto& shared = process_local<shared_cluster_clock>();
  const std::lock_guard guard{shared.mutex};
  return shared.clock.confirms(own_ms, steady_now()) ? own_ms | confirmed_bit : own_ms;
}

void note_peer_clock(std::uint32_t peer, std::int64_t reading) {
  if (reading == 0) return;
  auto& shared = process_local<shared_cluster_clock>();
  const std::lock_guard guard{shared.mutex};
  shared.clock.on_reading(peer, reading & ~confirmed_bit, steady_now(), (reading & confirmed_bit) != 0);
}

void check_own_clock() {
  constexpr const char* about = "clock";
  const auto own_ms = unix_ms();
  const auto problem = describe_clock_problem(own_ms, cluster_time_given(own_ms, steady_now()));
  if (problem.empty()) {
    process_warnings().clear(about);
  } else if (process_warnings().warn({about, warning_level::note, problem})) {
    complain(about, problem);
  }
}

}  // namespace bulwark
