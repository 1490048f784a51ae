// SPDX-License-Identifier: BSD-3-Clause
// Goal: a replica whose state machine cannot read the chosen commands, because its program has another
// version, only votes.
// Method: the test drives the core of one replica.
#include <gtest/gtest.h>

#include "replica_bench.hpp"

namespace bulwark::consensus {
namespace {

using namespace std::chrono_literals;

TEST(understanding, who_lacks_it_does_not_stand_for_election) {
  replica_bench bench;
  bench.step(machine_state{false});
  EXPECT_EQ(bench.become_candidate(), ballot{});
  bench.pass(5s);
  EXPECT_TRUE(bench.sent_of<prepare>().empty());
}

TEST(understanding, a_leader_that_loses_it_steps_down) {
  replica_bench bench;
  bench.become_leader();
  ASSERT_EQ(bench.core().status().role, replica_role::leader);
  bench.step(machine_state{false});
  EXPECT_EQ(bench.core().status().role, replica_role::follower);
}

TEST(understanding, who_lacks_it_votes) {
  replica_bench bench;
  bench.step(machine_state{false});
  const ballot under{7, node_id{2}};
  bench.receive(2, prepare{under, {}});
  bench.sync();
  EXPECT_EQ(bench.sent_of<promise>().size(), 1u);
  bench.receive(2, accept{under, slot{1}, {value{}}, {}});
  bench.sync();
  EXPECT_EQ(bench.sent_of<accepted>().size(), 1u);
}

TEST(understanding, who_gets_it_back_may_lead) {
  replica_bench bench;
  bench.step(machine_state{false});
  bench.step(machine_state{true});
  EXPECT_NE(bench.become_candidate(), ballot{});
}

}  // namespace
}  // namespace bulwark::consensus
