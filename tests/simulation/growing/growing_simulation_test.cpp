// SPDX-License-Identifier: BSD-3-Clause
// Goal: whichever node is killed at any step of joining, moving or leaving, the group keeps its guarantees,
// and each node ends up either fully joined or fully removed.
// Method: a deterministic simulation runs one world per seed. BULWARK_SEED=N traces one seed, and
// BULWARK_SEEDS=N runs N seeds in each shard.
#include <gtest/gtest.h>

#include <cstdio>

#include "growing_world.hpp"
#include "number_from.hpp"
#include "tier.hpp"

namespace bulwark::test {
namespace {

class growing_simulation : public testing::TestWithParam<std::uint64_t> {};

TEST_P(growing_simulation, each_node_is_in_or_out_in_the_end) {
  if (const auto only = number_from("BULWARK_SEED", 0)) {
    EXPECT_EQ(GetParam() == 0 ? growing_world(only, true).run() : "", "");
    return;
  }
  const auto count = number_from("BULWARK_SEEDS", sized(50, 150));
  std::map<std::string, std::uint64_t> seen;
  const auto first = 1 + GetParam() * std::max<std::uint64_t>(count, 150);  // the same in both tiers
  for (auto seed = first; seed < first + count; ++seed) {
    growing_world world{seed, false};
    EXPECT_EQ(world.run(), "") << "BULWARK_SEED=" << seed;
    for (const auto& [event, times] : world.seen()) seen[event] += times;
  }
  for (const auto& [event, times] : seen) std::printf("%8ju  %s\n", std::uintmax_t{times}, event.c_str());
  if (count < 50) return;
  for (const std::string step : {"admit", "first start", "announce", "take in", "assign", "move", "leave",
                                 "hand over", "release", "take out", "forget", "replace"})
    for (const auto* victim : {": the node is killed", ": the leader is killed"})
      EXPECT_GT(seen[step + victim], 0U) << step << victim;
  for (const auto* event : {"all move at once", "a node is turned away", "a snapshot is installed"})
    EXPECT_GT(seen[event], 0U) << event;
}

INSTANTIATE_TEST_SUITE_P(shard, growing_simulation, testing::Range<std::uint64_t>(0, 2));

}  // namespace
}  // namespace bulwark::test
