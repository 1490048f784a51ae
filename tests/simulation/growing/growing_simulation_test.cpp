// SPDX-License-Identifier: BSD-3-Clause
// Goal: whoever is killed at whichever step of joining, moving and leaving, the group keeps its promises, and
// each node is in or out in the end. Method: deterministic simulation, one world per seed.
// BULWARK_SEED=N traces one seed, BULWARK_SEEDS=N runs that many in each shard.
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
    for (const auto& [what, times] : world.seen()) seen[what] += times;
  }
  for (const auto& [what, times] : seen) std::printf("%8ju  %s\n", std::uintmax_t{times}, what.c_str());
  if (count < 50) return;
  for (const std::string step : {"admit", "first start", "announce", "take in", "assign", "move", "leave",
                                 "hand over", "release", "take out", "forget", "replace"})
    for (const auto* whom : {": the node is killed", ": the leader is killed"})
      EXPECT_GT(seen[step + whom], 0U) << step << whom;
  for (const auto* what : {"all move at once", "a node is turned away", "a snapshot is installed"})
    EXPECT_GT(seen[what], 0U) << what;
}

INSTANTIATE_TEST_SUITE_P(shard, growing_simulation, testing::Range<std::uint64_t>(0, 2));

}  // namespace
}  // namespace bulwark::test
