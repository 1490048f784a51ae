// SPDX-License-Identifier: BSD-3-Clause
// Goal: a cloned or rolled-back disk makes no two replicas disagree, and honest disks are never suspected.
// Method: seeded worlds with the partition that would do the most harm. Without the check, they must diverge.
#include <gtest/gtest.h>

#include <vector>

#include "copied_disks_world.hpp"
#include "tier.hpp"

namespace bulwark::test {
namespace {

using namespace std::chrono_literals;

std::vector<copied_machine*> running_machines(copied_disks_world& world) {
  std::vector<copied_machine*> running;
  for (auto& machine : world.machines)
    if (machine.is_up()) running.push_back(&machine);
  return running;
}

copied_machine& any_running_machine(copied_disks_world& world) {
  const auto running = running_machines(world);
  return *running[world.random.below(running.size())];
}

/// Each side has a majority if it counts the original or the copy.
void split_between(copied_disks_world& world, copied_machine& original, copied_machine& copy) {
  auto count = static_cast<int>(world.random.below(2));
  for (auto* machine : running_machines(world))
    if (machine->id() != original.id()) machine->side = ++count % 2;
  original.side = 0;
  copy.side = 1;
}

void restart_some(copied_disks_world& world) {
  for (auto* machine : running_machines(world)) {
    if (world.random.below(2) == 0) continue;
    copied_disks_world::stop(*machine);
    world.start(*machine);
  }
}

void clone_a_machine(copied_disks_world& world) {
  auto& original = any_running_machine(world);
  if (world.random.below(3) > 0) copied_disks_world::stop(original);
  auto& copy = world.copy(original);
  world.start(copy);
  world.run(10ms * world.random.below(2) * world.random.below(500));
  if (!original.is_up()) world.start(original);
  world.run(1s);
  split_between(world, original, copy);
}

void roll_a_disk_back(copied_disks_world& world) {
  auto& original = any_running_machine(world);
  auto& copy = world.copy(original);
  restart_some(world);
  world.run(3s);
  split_between(world, original, copy);
  world.run(2s);
  copied_disks_world::stop(original);
  // The copy's own starts must not make up for what it has missed.
  for (auto starts = world.random.below(12); starts > 0; --starts) {
    world.start(copy);
    copied_disks_world::stop(copy);
  }
  restart_some(world);
  world.start(copy);
}

void move_the_cluster(copied_disks_world& world) {
  for (auto restarts = world.random.below(20); restarts > 0; --restarts) {
    restart_some(world);
    world.run(10ms * world.random.below(30));
  }
  const auto originals = running_machines(world);
  for (auto* machine : originals) copied_disks_world::stop(*machine);
  for (auto* machine : originals) world.start(world.copy(*machine));
}

using disk_fault = void (*)(copied_disks_world&);

/// Returns how many disks were found to be outdated.
std::uint64_t expect_to_survive(disk_fault fault) {
  std::uint64_t renumbered = 0;
  for (std::uint64_t seed = 1; seed <= sized(30U, 2000U) && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    const std::uint32_t nodes = seed % 3 == 0 ? 5 : 3;
    copied_disks_world world{seed, nodes, true};
    world.run(2s);
    for (int round = 0; round < 3; ++round) {
      fault(world);
      world.run(2s);
      for (auto& machine : world.machines) machine.side = 0;
      const auto acknowledged_before = world.acknowledged;
      world.run(4s);
      EXPECT_FALSE(world.has_diverged);
      EXPECT_GT(world.acknowledged, acknowledged_before);
      EXPECT_EQ(running_machines(world).size(), nodes);
      for (const auto* machine : running_machines(world))
        EXPECT_EQ(machine->core().status().disk, consensus::disk_vote::given);
    }
    renumbered += world.renumbered;
  }
  return renumbered;
}

TEST(copied_disks, only_one_of_two_clones_continues) { EXPECT_GT(expect_to_survive(clone_a_machine), 0U); }

TEST(copied_disks, a_rolled_back_disk_counts_as_emptied) {
  EXPECT_GT(expect_to_survive(roll_a_disk_back), 0U);
}

TEST(copied_disks, crashes_and_moving_a_stopped_cluster_raise_no_suspicion) {
  EXPECT_EQ(expect_to_survive(move_the_cluster), 0U);
}

TEST(copied_disks, both_faults_lose_writes_without_the_check) {
  for (const disk_fault fault : {clone_a_machine, roll_a_disk_back}) {
    copied_disks_world world{1, 3, false};
    world.run(2s);
    fault(world);
    world.run(3s);
    EXPECT_TRUE(world.has_diverged);
  }
}

TEST(copied_disks, a_peer_that_missed_more_starts_than_are_kept_raises_no_suspicion) {
  consensus::disk_history history;
  history.advance(1);
  const auto first = history.position();
  for (std::uint64_t start = 2; start < 3 * consensus::disk_history::starts_max; ++start) {
    history.advance(start);
    EXPECT_TRUE(history.has_passed(first));
  }
  EXPECT_FALSE(history.has_passed({1000, history.position().count}));
}

TEST(copied_disks, another_architecture_and_a_truncated_statement_are_refused) {
  using consensus::identity_fault;
  const auto statement = consensus::identity_check{1, "aarch64", {}, {}}.statement_for({}, {}, {});
  const auto fault_at = [](const char* architecture, std::string_view bytes) {
    return consensus::identity_check{2, architecture, {}, {}}.check({}, bytes, false, {}, {}).fault;
  };
  EXPECT_EQ(fault_at("x86_64", statement), identity_fault::other_architecture);
  EXPECT_EQ(fault_at("aarch64", statement), identity_fault::none);
  EXPECT_EQ(fault_at("", statement), identity_fault::none);
  for (std::size_t size = 0; size < statement.size(); ++size)
    EXPECT_EQ(fault_at("", statement.substr(0, size)), identity_fault::malformed);
}

}  // namespace
}  // namespace bulwark::test
