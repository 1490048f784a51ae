// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace bulwark::testkit {

struct explore_options {
  std::uint64_t seeds = 100;  ///< The number of runs.
  std::uint64_t first_seed = 1;
};

/// Describes the first failing run of an exploration, after the faults that do not matter were removed.
struct exploration_failure {
  std::uint64_t seed = 0;
  /// This is false if the same seed gave two different runs.
  bool is_repeatable = true;
  std::size_t faults_before_shrinking = 0;
  std::size_t faults = 0;
  std::string replay{};  ///< The value of BULWARK_REPLAY that repeats the run.
  std::string report{};  ///< The seed, the failed expectations and the timeline.
};

/// Runs the scenario once for each seed, and fails the test with a report on the first run that has a failed
/// expectation or throws. The scenario must create its test_cluster, and any state that it checks, itself.
///
///     explore({.seeds = 200}, [] {
///       test_cluster cluster{3, shop_application()};
///       cluster.under_faults([&] { ... });
///       EXPECT_EQ(...);
///     });
///
/// If the environment variable BULWARK_REPLAY is set, only that run is executed, and its log is printed.
void explore(const explore_options& options, const std::function<void()>& scenario);

/// Works like explore(), but returns the failure instead of failing the test.
[[nodiscard]] std::optional<exploration_failure> find_failure(const explore_options& options,
                                                              const std::function<void()>& scenario);

}  // namespace bulwark::testkit
