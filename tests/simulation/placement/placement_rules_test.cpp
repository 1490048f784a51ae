// SPDX-License-Identifier: BSD-3-Clause
#include <gtest/gtest.h>

#include "placement/planner.hpp"
#include "placement/replica_steps.hpp"

namespace bulwark::test {

namespace {

using namespace consensus;
using namespace consensus::placement;

constexpr node_id first{1}, second{2}, source{3}, target{4};

/// Has one partition, whose replica on `source` has begun to move to `target`.
class placement_rules : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(map.apply(create_partitions{{{first, second, source}}}));
    for (const auto node : {first, second, source}) register_on(node);
    ASSERT_TRUE(map.apply(start_move{map.version, 0, source, target}));
  }

  const partition& entry() const { return map.partitions[0]; }

  replica_record register_on(node_id node) {
    auto stored = new_record(*entry().find(node), disk_id{++last_disk});
    EXPECT_TRUE(map.apply(register_replica{0, stored.assigned}));
    return stored;
  }

  bool report_learner() {
    return map.apply(report_configuration{0, {slot{10}, {first, second, source}, {target}}});
  }

  static leader_state leader_with_learner(slot applied) {
    return {first,
            {.at = slot{10},
             .nodes = {{first, true, {}}, {second, true, {}}, {source, true, {}}, {target, false, {}}}},
            applied};
  }

  partition_map map;
  std::uint64_t last_disk = 0;
};

TEST(shard_layout, each_split_moves_half_of_one_partition_and_nothing_else) {
  for (std::uint32_t first_count = 1; first_count <= partitions_max; first_count *= 2) {
    shard_layout layout{first_count, first_count};
    for (std::uint32_t shard = 0; shard < 64; ++shard)
      EXPECT_EQ(layout.partition_of(shard), shard % first_count);
    for (; layout.count < partitions_max; ++layout.count) {
      const shard_layout next{first_count, layout.count + 1};
      const auto child = next.count, parent = layout.parent_of(child);
      const auto moved = layout.first_shards_of(child);
      EXPECT_EQ(next.shards_of(child), moved);
      EXPECT_EQ(2 * std::popcount(moved), std::popcount(layout.shards_of(parent)));
      EXPECT_EQ(std::countr_zero(moved), next.number_of(child));
      for (std::uint32_t index = 0; index < child; ++index)
        EXPECT_EQ(next.shards_of(index), layout.shards_of(index) ^ (index == parent ? moved : 0));
    }
    EXPECT_EQ(layout.shards_of(layout.jobs()), 0U);
  }
}

TEST(split_rules, replicas_stay_in_place_and_start_only_with_a_clone_until_the_split_is_finished) {
  partition_map map;
  const auto found = [&](std::uint32_t index) {
    for (auto replica : std::vector{map.partitions[index].replicas}) {
      replica.disk = disk_id{7};
      EXPECT_TRUE(map.apply(register_replica{index, replica}));
    }
  };
  ASSERT_TRUE(map.apply(create_partitions{{{first, second, source}, {first, second, source}}}));
  found(0);
  ASSERT_TRUE(map.apply(want_partitions{2}));
  ASSERT_TRUE(map.apply(begin_split{map.version}));
  const cluster_view one_down{{first, {}}, {second, {}}, {source, {node_condition::down}}, {target, {}}};
  ASSERT_TRUE(map.apply(plan_next(map, one_down).value()));
  EXPECT_EQ(map.partitions.size(), 2U) << "only the parent's nodes can found it";

  ASSERT_TRUE(map.apply(begin_split{map.version}));
  found(2);
  EXPECT_FALSE(map.apply(cancel_split{map.version}));
  for (const std::uint32_t index : {0, 2})
    EXPECT_FALSE(map.apply(start_move{map.version, index, source, target}));
  const replica_record stored{*map.partitions[2].find(first)};
  EXPECT_EQ(next_node_step(map, 2, first, stored), node_step::seed);
  EXPECT_EQ(map.shards().count, 1U);

  ASSERT_TRUE(map.apply(finish_split{2}));
  EXPECT_EQ(next_node_step(map, 2, first, stored), node_step::start);
  EXPECT_EQ(map.shards().count, 2U);
  EXPECT_FALSE(map.apply(begin_split{map.version}));
  EXPECT_FALSE(map.apply(want_partitions{1}));
  EXPECT_TRUE(map.apply(start_move{map.version, 2, source, target}));
}

TEST_F(placement_rules, a_configuration_is_reported_only_after_its_voters_have_chosen_a_slot) {
  EXPECT_FALSE(next_leader_steps(entry(), leader_with_learner(slot{10})).report);
  EXPECT_TRUE(next_leader_steps(entry(), leader_with_learner(slot{11})).report);
}

TEST_F(placement_rules, a_learner_is_promoted_only_after_it_was_reported) {
  register_on(target);
  EXPECT_FALSE(next_leader_steps(entry(), leader_with_learner(slot{11})).change);
  report_learner();
  EXPECT_EQ(next_leader_steps(entry(), leader_with_learner(slot{11})).change.value().kind,
            change_kind::replace);
}

TEST_F(placement_rules, a_learner_is_promoted_only_after_it_has_registered) {
  report_learner();
  EXPECT_FALSE(next_leader_steps(entry(), leader_with_learner(slot{11})).change);
}

TEST_F(placement_rules, a_cancelled_move_can_still_complete) {
  const auto stored = register_on(target);
  report_learner();
  ASSERT_TRUE(map.apply(cancel_move{map.version, 0}));
  EXPECT_NE(next_node_step(map, 0, target, stored), node_step::erase);
  ASSERT_TRUE(map.apply(report_configuration{0, {slot{20}, {first, second, target}}}));
  EXPECT_TRUE(entry().find(target));
  EXPECT_FALSE(entry().find(source));
  EXPECT_FALSE(report_learner());
}

TEST_F(placement_rules, a_new_assignment_needs_a_new_replica) {
  const auto old_record = register_on(target);
  ASSERT_TRUE(map.apply(cancel_move{map.version, 0}));
  const auto old_map = map;
  ASSERT_TRUE(map.apply(start_move{map.version, 0, source, target}));
  EXPECT_FALSE(map.apply(register_replica{0, old_record.assigned}));
  EXPECT_EQ(next_node_step(map, 0, target, old_record), node_step::erase);
  EXPECT_EQ(next_node_step(old_map, 0, target, register_on(target)), node_step::none);
}

TEST_F(placement_rules, outdated_and_invalid_commands_change_nothing) {
  const auto version = map.version;
  EXPECT_FALSE(map.apply(cancel_move{version - 1, 0}));
  EXPECT_FALSE(map.apply(cancel_move{version, 1}));
  EXPECT_FALSE(map.apply(start_move{version, 0, second, node_id{5}}));
  EXPECT_FALSE(map.apply(prefer_leader{version, 0, target}));
  EXPECT_FALSE(map.apply(create_partitions{{{first, second, target}}}));
  EXPECT_EQ(map.version, version);
  EXPECT_FALSE(partition_map{}.apply(create_partitions{{{first, first, second}}}));
}

}  // namespace

}  // namespace bulwark::test
