// SPDX-License-Identifier: BSD-3-Clause
// Goal: runs repeat exactly, and failures are shrunk, reported and replayed.
#include <gtest/gtest-spi.h>

#include <cstdlib>
#include <iostream>
#include <random>

#include "bulwark/actors/random_source.hpp"
#include "bulwark/actors/unix_time.hpp"
#include "counters.hpp"

namespace counters {
namespace {

/// Stores numbers from the source, by HTTP, a router, a keyed actor and a job.
std::uint64_t trace_of_run(std::uint64_t seed, const std::function<std::uint64_t()>& source) {
  auto app = counter_application([&](service_actor*, const services& names, const add&) {
    return ask(names.keyed("counter")["a"], 2s, assign{static_cast<int>(source() % 1'000'000)});
  });
  app.parts.push_back(durable_jobs({worker_for<task>([](const task&) {})}));
  app.parts.push_back(http_front({offer<add>("desk"), offer_job<task>()}));
  test_cluster cluster{3, app, {.seed = seed}};
  cluster.under_faults([&] {
    for (int call = 0; call < 10; ++call) {
      cluster.any_live_node().post("/services/desk/add", {}, std::to_string(call));
      cluster.any_live_node().post("/jobs/task");
    }
  });
  return cluster.trace_hash();
}

std::uint64_t simulated_number() { return random_source{}() + static_cast<std::uint64_t>(unix_ms()); }

// .ci/run compares the printed traces between its two builds.
TEST(determinism, a_seed_gives_one_trace) {
  std::set<std::uint64_t> traces;
  for (std::uint64_t seed = 1; seed <= 2; ++seed) {
    const auto trace = trace_of_run(seed, simulated_number);
    EXPECT_EQ(trace_of_run(seed, simulated_number), trace);
    EXPECT_TRUE(traces.insert(trace).second);
    std::cout << "trace of seed " << seed << ": " << trace << '\n';
  }
}

TEST(determinism, real_randomness_is_reported) {
  const auto failure =
      find_failure({.seeds = 1}, [] { trace_of_run(0, [] { return std::random_device{}(); }); });
  ASSERT_TRUE(failure);
  EXPECT_FALSE(failure->is_repeatable);
  EXPECT_THAT(failure->report, HasSubstr("Seed 1 does not repeat"));
}

void expect_that_n2_is_never_killed() {
  test_cluster cluster{3, {}};
  cluster.under_faults([&] { cluster.advance(10s); },
                       {.kinds = {fault_kind::kill, fault_kind::pause}, .length_max = 200ms});
  EXPECT_EQ(cluster.timeline().find("n2 is killed"), std::string::npos) << "trace " << cluster.trace_hash();
}

TEST(exploration, a_failure_is_shrunk_and_replayed_exactly) {
  const auto failure = find_failure({.seeds = 20}, expect_that_n2_is_never_killed).value();
  EXPECT_GT(failure.faults_before_shrinking, 1u);
  EXPECT_EQ(failure.faults, 1u);
  for (const auto* line : {"BULWARK_REPLAY=", "FAULT: n2 is killed", "n2 starts", "becomes the leader"})
    EXPECT_THAT(failure.report, HasSubstr(line));
  ::setenv("BULWARK_REPLAY", failure.replay.c_str(), 1);
  const auto replayed = find_failure({.first_seed = 500}, expect_that_n2_is_never_killed).value();
  EXPECT_THAT(replayed.report, testing::EndsWith(failure.report.substr(failure.report.find('\n'))));
  ::setenv("BULWARK_REPLAY", "7:x", 1);
  EXPECT_THAT(error_from([] { explore({}, expect_that_n2_is_never_killed); }), HasSubstr("expected a seed"));
  ::unsetenv("BULWARK_REPLAY");
}

TEST(exploration, an_exception_fails_the_test_and_a_crash_names_the_seed) {
  EXPECT_NONFATAL_FAILURE(explore({}, [] { throw std::out_of_range{"oops"}; }), "std::out_of_range: oops");
  EXPECT_DEATH(explore({.first_seed = 9}, [] { std::abort(); }), "BULWARK_REPLAY=9");
  EXPECT_THAT(error_from([] { explore({}, [] {}); }), HasSubstr("its own test_cluster"));
}

}  // namespace
}  // namespace counters
