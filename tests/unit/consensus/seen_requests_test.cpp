// SPDX-License-Identifier: BSD-3-Clause
// Goal: a replica knows exactly which recent forwarded writes it has accepted, and treats older ones as
// already seen.
// Method: seeded insertions and erasures in any order are compared with a std::set.
#include "seen_requests.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <set>

#include "bulwark/actors/core/random.hpp"

namespace bulwark::consensus {
namespace {

command numbered_write(std::uint64_t request) { return {node_id{2}, 22, request, {}}; }

TEST(seen_requests, are_exact_within_their_window) {
  constexpr std::uint64_t window = 16;
  seen_requests seen{window};
  std::set<std::uint64_t> taken;
  std::uint64_t highest = 100;
  random_stream random{1};
  seen.insert(numbered_write(highest));
  taken.insert(highest);
  for (int step = 0; step < 5000; ++step) {
    const auto request = highest - 20 + random.below(step % 50 == 0 ? 60 : 24);
    const bool is_seen = request + window <= highest || taken.contains(request);
    ASSERT_EQ(seen.contains(numbered_write(request)), is_seen) << request << " at " << highest;
    if (!is_seen) {
      seen.insert(numbered_write(request));
      taken.insert(request);
      highest = std::max(highest, request);
    } else if (random.below(2) == 0) {
      seen.erase(numbered_write(request));
      taken.erase(request);
    }
  }
  EXPECT_FALSE(seen.contains({node_id{2}, 23, 1, {}})) << "of another life";
}

TEST(seen_requests, cover_all_own_leaderships_of_this_life) {
  const auto own = [](std::uint64_t round) { return ballot{round, node_id{1}}; };
  seen_requests seen{16};
  EXPECT_FALSE(seen.covers(own(3)));
  for (const std::uint64_t round : {3U, 4U, 6U}) seen.begin(own(round));
  for (const std::uint64_t round : {3U, 4U, 6U}) EXPECT_TRUE(seen.covers(own(round))) << round;
  for (const auto other : {own(2), own(7), ballot{5, node_id{2}}}) EXPECT_FALSE(seen.covers(other));
}

}  // namespace
}  // namespace bulwark::consensus
