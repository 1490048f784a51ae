// SPDX-License-Identifier: BSD-3-Clause
#include "blocking_watchdog.hpp"

#include <cstdio>
#include <cstdlib>

#include "bulwark/testkit/cluster_options.hpp"
#include "world/simulation.hpp"

namespace bulwark::testkit::detail {

namespace {

/// Counting samples instead of time ignores stalls of the whole process, such as a debugger's breakpoints.
constexpr int samples_per_timeout = 20;

}  // namespace

blocking_watchdog::blocking_watchdog(duration timeout, std::uint64_t seed)
    : timeout_{timeout}, seed_{seed}, thread_{[this](const std::stop_token& stop) { watch(stop); }} {}

void blocking_watchdog::begin(const std::function<std::string()>& describe) {
  const std::lock_guard guard{mutex_};
  describe_ = &describe;
  samples_ = 0;
}

void blocking_watchdog::end() {
  const std::lock_guard guard{mutex_};
  describe_ = nullptr;
  if (!problem_.empty()) throw test_cluster_error{std::exchange(problem_, {})};
}

void blocking_watchdog::watch(const std::stop_token& stop) {
  std::unique_lock lock{mutex_};
  while (
      !stopped_.wait_for(lock, stop, timeout_ / samples_per_timeout, [&] { return stop.stop_requested(); })) {
    if (!describe_) continue;
    if (++samples_ == samples_per_timeout)
      problem_ = (*describe_)() + " has blocked for " + duration_text(timeout_) + " of real time (seed " +
                 std::to_string(seed_) +
                 "). A test cluster has one thread, so code cannot sleep or wait for other actors. Return "
                 "wait_for() or ask() instead, or raise test_cluster_options::blocking_timeout.";
    if (samples_ < 3 * samples_per_timeout) continue;
    std::fflush(stdout);
    std::fprintf(stderr, "[  FAILED  ] %s It is still blocked, so the test program exits.\n",
                 problem_.c_str());
    std::_Exit(EXIT_FAILURE);
  }
}

}  // namespace bulwark::testkit::detail
