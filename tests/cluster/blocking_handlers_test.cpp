// SPDX-License-Identifier: BSD-3-Clause
// Goal: blocking handlers do not harm a node, their callers get an error, and operators can identify them.
// Method: three nodes with 20 workers each, all of which sleep for longer than the test may take.
#include "support.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "test_paths.hpp"

namespace bulwark::cluster_test {
namespace {

using ::testing::ContainsRegex;
using ::testing::HasSubstr;

TEST(blocking_handlers, harm_nobody_and_are_seen_in_tree_events_and_metrics) {
  auto options = patient_cluster(3);
  options.program = SLEEPERS;
  load::local_cluster cluster{options};
  for (const auto* foreman : {"foreman/1", "foreman/2", "foreman/3"}) {
    ASSERT_TRUE(load::eventually(20s, [&] { return cluster.command({"ask", foreman, "0"}).exit_code == 0; }));
    EXPECT_THAT(cluster.command({"ask", foreman, "600000"}).out, HasSubstr(" 20 hung"));
    EXPECT_THAT(cluster.command({"ask", foreman, "0"}).out, HasSubstr(" 20 done"));
  }
  EXPECT_TRUE(load::eventually(10s, [&] { return cluster.command({"status"}).exit_code == 0; }));

  EXPECT_THAT(cluster.command({"tree", "n1"}).out,
              ContainsRegex("w20 [^\n]*blocked [0-9]x, up to [0-9]{4} ms at int"));
  const auto events = cluster.events();
  for (const auto kind : {event_kind::blocked, event_kind::hung})
    EXPECT_TRUE(std::ranges::any_of(events, [&](const auto& event) {
      return event.kind == kind && event.path == "n2/app/workers/w7";
    })) << kind;
  const auto metrics = cluster.command({"metrics"}).out;
  EXPECT_THAT(metrics,
              HasSubstr(R"(bulwark_handler_blocked_seconds_total{node="n3",child="app/workers/w1"})"));
  EXPECT_THAT(metrics, ContainsRegex(R"(bulwark_scheduler_threads\{node="n3"\} [2-9][0-9])"));
  EXPECT_TRUE(cluster.stop());
}

}  // namespace
}  // namespace bulwark::cluster_test
