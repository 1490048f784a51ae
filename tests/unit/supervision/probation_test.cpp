// SPDX-License-Identifier: BSD-3-Clause
// Goal: a probation doubles with each relapse up to its limit, and is forgotten after a quiet time.
#include "bulwark/supervision/core/probation.hpp"

#include <gtest/gtest.h>

namespace bulwark {
namespace {

using namespace std::chrono_literals;

TEST(probation, the_first_outage_is_excused_and_each_further_one_doubles_the_time) {
  probation node;
  instant now{1h};
  node.on_outage(now);
  EXPECT_FALSE(node.is_active(now));
  for (const auto expected : {10s, 20s, 40s, 80s, 160s, 320s, 320s}) {
    now += 30s;
    node.on_outage(now);
    EXPECT_EQ(node.remaining(now), expected);
  }
  now += probation::length_max + probation::memory;
  node.on_outage(now);
  EXPECT_FALSE(node.is_active(now));
}

TEST(probation, a_lasting_fault_is_one_illness_whose_probation_counts_from_its_end) {
  probation node;
  instant now{1h};
  for (const auto end = now + 5min; now < end; now += 2s) node.on_symptom(now);
  node.on_symptom(now);
  EXPECT_EQ(node.remaining(now), 10s);
  now += 11s;
  EXPECT_FALSE(node.is_active(now));
  node.on_symptom(now);
  EXPECT_EQ(node.remaining(now), 20s);
}

}  // namespace
}  // namespace bulwark
