// SPDX-License-Identifier: BSD-3-Clause
// Goal: whatever clocks, leaders, idle periods and snapshots do, replicas of the store are equal at equal
// slots, no key expires early or reappears, no lock has two holders, and no key is readable for longer than
// the documented bounds.
// Method: a deterministic simulation checks one world per seed against true time, and must detect planted
// clock bugs. BULWARK_SEED=N traces one seed. BULWARK_SEEDS=N runs N seeds in each shard, starting at
// BULWARK_FIRST_SEED.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdio>

#include "expiry_world.hpp"
#include "number_from.hpp"
#include "tier.hpp"

namespace bulwark::test {
namespace {

using testing::HasSubstr;

class expiry_simulation : public testing::TestWithParam<std::uint64_t> {};

TEST_P(expiry_simulation, keys_end_in_time_and_alike_on_all_replicas) {
  if (const auto only = number_from("BULWARK_SEED", 0)) {
    EXPECT_EQ(GetParam() == 0 ? expiry_world(only, true).run() : "", "");
    return;
  }
  const auto count = number_from("BULWARK_SEEDS", sized(30, 150));
  std::map<std::string, std::uint64_t> seen;
  const auto first = number_from("BULWARK_FIRST_SEED", 1) + GetParam() * count;
  for (auto seed = first; seed < first + count; ++seed) {
    expiry_world world{seed, false};
    EXPECT_EQ(world.run(), "") << "BULWARK_SEED=" << seed;
    for (const auto& [event, times] : world.seen()) seen[event] += times;
  }
  for (const auto& [event, times] : seen) std::printf("%8ju  %s\n", std::uintmax_t{times}, event.c_str());
  if (count < 30) return;
  for (const auto* event :
       {"a cold node takes over", "a node takes over that has applied all",
        "a node takes over that has missed commands", "a node takes over that has missed a leader",
        "a node takes over after a long silence", "a key is gone, under another leader", "a lock is taken",
        "a read shows a key", "a read misses a key", "a read goes on by the log", "a read goes by a lease",
        "a stale read stays at its node", "a snapshot is installed", "a snapshot is restored",
        "a wall clock jumps", "all nodes crash"})
    EXPECT_GT(seen[event], 0U) << event;
}

INSTANTIATE_TEST_SUITE_P(shard, expiry_simulation, testing::Range<std::uint64_t>(0, 2));

std::string first_violation(clock_rule rule) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed)
    if (auto found = expiry_world{seed, false, rule}.run(); !found.empty()) return found;
  return {};
}

TEST(wrong_clock_rule, trust_in_wall_clocks_ends_keys_early) {
  EXPECT_THAT(first_violation(clock_rule::each_new_leader_trusts_its_wall_clock), HasSubstr("early: "));
  EXPECT_THAT(first_violation(clock_rule::leader_goes_by_its_wall_clock),
              testing::AnyOf(HasSubstr("early: "), HasSubstr("late: ")));
}

TEST(wrong_clock_rule, time_that_nobody_counts_keeps_keys_too_long) {
  EXPECT_THAT(first_violation(clock_rule::no_leader_trusts_its_wall_clock), HasSubstr("late: "));
  EXPECT_THAT(first_violation(clock_rule::new_leader_goes_on_where_the_log_stands), HasSubstr("late: "));
  EXPECT_THAT(first_violation(clock_rule::reads_go_by_the_last_entry), HasSubstr(" is read "));
}

TEST(wrong_clock_rule, own_clocks_make_replicas_differ) {
  EXPECT_THAT(first_violation(clock_rule::each_replica_stamps_for_itself), HasSubstr("in another state"));
}

}  // namespace
}  // namespace bulwark::test
