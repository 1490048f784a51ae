// SPDX-License-Identifier: BSD-3-Clause
// Goal: without failures, leadership transfers and voter changes leave no write with an unknown outcome.
// Method: simulated groups take writes at every node on a reliable network, while nodes pause briefly as on a
// busy machine. BULWARK_SEED=N traces one seed, and BULWARK_SEEDS=N runs N seeds.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <string>

#include "number_from.hpp"
#include "simulated_cluster.hpp"
#include "tier.hpp"

namespace bulwark::test {
namespace {

using namespace consensus;
using namespace std::chrono_literals;

void change_something(simulated_cluster& cluster) {
  const auto leader = cluster.leader();
  if (!leader) return;
  const auto other = cluster.random().below(cluster.size());
  const auto* known = cluster.group_of(*leader).find(cluster.id_of(other));
  if (!known) return cluster.change_group(*leader, {0, change_kind::add, cluster.id_of(other), {}, {}});
  if (cluster.random().below(3) == 0) return cluster.transfer_leadership(*leader, other);
  change_members wanted{0, change_kind::assign, {}, {}, {}};
  for (const auto& node : cluster.group_of(*leader).nodes)
    if (node.votes != (node.id == known->id)) wanted.voters.push_back(node.id);
  cluster.change_group(*leader, wanted);
}

std::uint64_t writes_done(std::uint64_t seed, bool trace) {
  constexpr std::size_t clients = 8;  // more would time out in the slowest worlds
  std::size_t open = 0;
  std::uint64_t done = 0;
  simulated_cluster cluster{seed, trace};
  const auto answered = [&](const answer& response) {
    --open;
    done += response.result == outcome::done ? 1 : 0;
    cluster.found().expect(response.result != outcome::unknown, "a write is in doubt");
  };
  cluster.calm_network();
  cluster.run(2s);
  for (std::size_t step = 0; step < 400; ++step) {
    if (open < clients) {
      ++open;
      const auto index = cluster.random().below(cluster.size());
      cluster.request(index, request_kind::write, "r0 " + std::to_string(step), answered);
    }
    if (step % 10 == 0) change_something(cluster);
    if (step % 10 == 5) cluster.pause(step / 10 % cluster.size(), cluster.draw(100ms));
    cluster.run(cluster.draw(20ms));
  }
  cluster.run(4s);
  EXPECT_EQ(cluster.found().first(), "") << "BULWARK_SEED=" << seed;
  return done;
}

TEST(planned_changes, leave_no_write_in_doubt) {
  if (const auto only = number_from("BULWARK_SEED", 0)) {
    writes_done(only, true);
    return;
  }
  const auto seeds = number_from("BULWARK_SEEDS", sized(50, 200));
  std::uint64_t done = 0;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) done += writes_done(seed, false);
  EXPECT_GT(done, 200 * seeds);
}

}  // namespace
}  // namespace bulwark::test
