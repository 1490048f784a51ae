// SPDX-License-Identifier: BSD-3-Clause
// Goal: a group that has run for a long time works like a new one. It answers every request, applies nothing
// twice, and releases the resources of finished work.
// Method: simulated groups have no network or disk latency, and limits so low that any leak per round reaches
// them during the test. The rounds consist of writes, leader changes, restarts, membership changes and
// snapshots.
#include <gtest/gtest.h>

#include "long_group.hpp"

namespace bulwark::test {
namespace {

using namespace consensus;
using namespace std::chrono_literals;

TEST(long_consensus, a_follower_forwards_more_writes_under_one_leadership_than_are_remembered) {
  long_group group{3, 0, [](replica_options& options) {
                     options.waiting_commands = 300;
                     options.waiting_bytes = 10'000;
                     options.snapshot_entries = 5000;
                   }};
  ASSERT_TRUE(group.await_leader());
  const auto forwarder = group.follower();
  constexpr std::uint64_t writes_per_round = 250;
  std::uint64_t messages_at_first = 0;
  while (group.asked() < 150'000) {
    const auto before = group.messages();
    for (std::uint64_t i = 0; i < writes_per_round; ++i) group.write(forwarder);
    group.settle();
    ASSERT_EQ(group.leftovers(), "") << "after " + std::to_string(group.asked()) + " writes";
    const auto sent = group.messages() - before;
    if (messages_at_first == 0) messages_at_first = sent;
    ASSERT_LE(sent, 2 * messages_at_first) << "after " << group.asked() << " writes";
    group.pass(1ms);
  }
  EXPECT_EQ(group.outcomes(outcome::done), group.asked());
  EXPECT_EQ(group.leaderships(), 1U);
  // Only the cache of the latest entries is still in memory.
  for (std::size_t i = 0; i < group.size(); ++i)
    EXPECT_LE(group.at(i).disk().recover().entries.size(), 1000U);
  EXPECT_EQ(group.divergence(), "");
}

/// Ends the current leadership while every node has more requests than fit into a slot.
void end_leadership(long_group& group, int round) {
  const auto leading = *group.leader();
  switch (round % 4) {
    case 0:
    case 1:
      group.cut_off(leading, true);
      EXPECT_TRUE(group.await_leader());
      group.cut_off(leading, false);
      break;
    case 2: group.transfer_to(group.follower()); break;
    case 3:
      group.crash(leading);
      EXPECT_TRUE(group.await_leader());
      group.restart(leading);
      break;
  }
}

TEST(long_consensus, thousands_of_leaderships_leave_nothing_behind_at_those_who_led) {
  for (const auto lease : {0ms, 80ms}) {
    long_group group{3, 0, [lease](replica_options& options) {
                       options.window = 1;
                       options.batch_commands = 4;
                       options.waiting_commands = 60;
                       options.waiting_bytes = 2500;
                       options.snapshot_entries = 700;
                       options.lease = lease;
                     }};
    ASSERT_TRUE(group.await_leader());
    for (int round = 0; round < 1500; ++round) {
      const auto when = "round " + std::to_string(round) + ", lease " + std::to_string(lease.count());
      for (std::size_t node = 0; node < 3; ++node)
        for (int i = 0; i < 9; ++i) {
          group.write(node);
          if (i % 3 == 0) group.ask(node, request_kind::read, "k1");
        }
      end_leadership(group, round);
      ASSERT_TRUE(group.await_leader()) << when;
      for (int i = 0; i < 100 && !group.leftovers().empty(); ++i) group.pass(100ms);
      ASSERT_EQ(group.leftovers(), "") << when;
    }
    EXPECT_GT(group.leaderships(), 1000U);
    // The group still accepts as many concurrent writes as at the start.
    const auto done = group.outcomes(outcome::done);
    for (int i = 0; i < 60; ++i) group.write(*group.leader());
    group.pass(1s);
    EXPECT_EQ(group.outcomes(outcome::done) - done, 60U);
    ASSERT_EQ(group.leftovers(), "") << "in the end";
    EXPECT_EQ(group.divergence(), "");
  }
}

TEST(long_consensus, members_come_and_go_by_the_hundred_and_the_last_one_is_as_welcome_as_the_first) {
  constexpr std::size_t newcomers = 150;
  long_group group{3, newcomers, [](replica_options& options) { options.snapshot_entries = 50; }};
  ASSERT_TRUE(group.await_leader());
  // The first member is never replaced.
  std::size_t second = 1, third = 2;
  for (std::size_t newcomer = 3; newcomer < 3 + newcomers; ++newcomer) {
    ASSERT_EQ(group.replace(second, newcomer), change_outcome::changed)
        << "n" << newcomer + 1 << " for n" << second + 1;
    second = std::exchange(third, newcomer);
    for (const auto node : {std::size_t{0}, second, third}) group.write(node);
    group.pass(100ms);
    ASSERT_EQ(group.leftovers(), "") << "n" + std::to_string(newcomer + 1);
  }
  EXPECT_EQ(group.outcomes(outcome::done), group.asked());
  EXPECT_EQ(group.divergence(), "");
}

}  // namespace
}  // namespace bulwark::test
