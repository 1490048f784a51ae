// SPDX-License-Identifier: BSD-3-Clause
// Goal: however many nodes join, leave or restart, they use up no capacity of the remaining nodes.
// Method: see long_consensus_test.cpp.
#include <gtest/gtest.h>

#include "long_group.hpp"

namespace bulwark::test {
namespace {

using namespace consensus;
using namespace std::chrono_literals;

TEST(long_membership, a_node_that_restarts_hundreds_of_times_lets_no_write_of_another_run_twice) {
  long_group group{3, 0, [](replica_options& options) { options.snapshot_entries = 200; }};
  ASSERT_TRUE(group.await_leader());
  const auto leading = *group.leader();
  const auto steady = group.follower();
  const auto restarting = 3 - leading - steady;
  group.keep_copies(true);
  for (int i = 0; i < 20; ++i) group.write(steady);
  group.settle();
  group.keep_copies(false);
  for (int incarnation = 0; incarnation < 600; ++incarnation) {
    group.crash(restarting);
    group.restart(restarting);
    group.pass(200ms);
    group.write(restarting);
    if (incarnation % 10 == 0) group.write(steady);
    group.settle();
    ASSERT_EQ(group.leftovers(), "") << "life " + std::to_string(incarnation);
  }
  ASSERT_EQ(group.leaderships(), 1U);
  group.release_copies();
  group.settle();
  EXPECT_EQ(group.leftovers(), "");
  EXPECT_EQ(group.divergence(), "");
}

TEST(long_membership, one_that_knew_many_members_hears_of_those_who_came_while_it_was_cut_off) {
  constexpr std::size_t newcomers = 80;
  long_group group{3, newcomers, [](replica_options& options) { options.snapshot_entries = 50; }};
  ASSERT_TRUE(group.await_leader());
  std::size_t second = 1, third = 2;
  for (std::size_t newcomer = 3; newcomer < 3 + newcomers; ++newcomer) {
    if (newcomer == newcomers) {
      if (group.leader() == std::size_t{0}) group.transfer_to(third);
      group.pass(300ms);
      group.cut_off(0, true);
      group.pass(1s);
    }
    ASSERT_EQ(group.replace(second, newcomer), change_outcome::changed)
        << "n" << newcomer + 1 << " for n" << second + 1;
    second = std::exchange(third, newcomer);
    group.write(third);
    group.pass(100ms);
  }
  group.cut_off(0, false);
  EXPECT_TRUE(group.await_leader()) << "n1 never hears of the others again";
  group.pass(2s);
  EXPECT_EQ(group.divergence(), "");
}

}  // namespace
}  // namespace bulwark::test
