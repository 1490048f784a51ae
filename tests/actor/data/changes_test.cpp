// SPDX-License-Identifier: BSD-3-Clause
#include "orders.hpp"

// Goal: a reader of the change feed either gets every change, or is told that it has missed one. Method:
// whole nodes in a test cluster. against_sqlite_test.cpp follows the feed through faults and splits.
namespace orders {

namespace {

change_page<order> changes_after(test_cluster& cluster, const std::string& cursor,
                                 std::uint32_t limit = 100) {
  return cluster.await_with_retries([&](const services& names) {
    return read_changes<order>(names, "order", {cursor, limit});
  });
}

bool is_told_of_a_gap(test_cluster& cluster, const std::string& cursor) {
  const auto node = cluster.any_live_node();
  const auto page =
      node.try_await(read_changes<order>(node.services(), "order", {cursor}).retry({.tries = 20}));
  return !page && has_missed_changes(page.error());
}

using change_feed = every_layout;
INSTANTIATE_TEST_SUITE_P(layouts, change_feed, testing::Range(0, 3), layout_name);

TEST_P(change_feed, it_has_the_changes_of_a_key_in_order_until_the_retention_ends) {
  test_cluster cluster{3, order_application({.change_retention = 16s}), layout()};
  change(cluster, "before", {.value = order{"ada"}});
  const auto start = changes_after(cluster, {});
  EXPECT_THAT(start.changes, IsEmpty());
  change(cluster, "a", {.value = order{std::string(500, 'x'), 1}});
  change(cluster, "a", {.items = {{.value = "no change of the state"}}});
  change(cluster, "a", {.value = order{std::string(500, 'x'), 2}});
  change(cluster, "a", {.erases = true});

  const auto first = changes_after(cluster, start.next, 2), second = changes_after(cluster, first.next);
  ASSERT_EQ(first.changes.size(), 2U);
  EXPECT_TRUE(first.has_more);
  EXPECT_EQ(first.changes[1].state, (order{std::string(500, 'x'), 2}));
  ASSERT_EQ(second.changes.size(), 1U);
  EXPECT_EQ(second.changes[0].state, std::nullopt);
  EXPECT_GT(second.changes[0].version, first.changes[1].version);
  EXPECT_FALSE(second.has_more);

  cluster.advance(14s);
  EXPECT_EQ(changes_after(cluster, start.next).changes.size(), 3U);
  cluster.advance(7s);
  EXPECT_TRUE(is_told_of_a_gap(cluster, first.next));
  change(cluster, "a", {.value = order{"ada"}});
  EXPECT_TRUE(is_told_of_a_gap(cluster, first.next));
  EXPECT_EQ(changes_after(cluster, second.next).changes.size(), 1U);
}

TEST(change_cursors, one_from_before_the_feed_was_off_is_refused) {
  test_cluster cluster{1, order_application()};
  const auto cursor = changes_after(cluster, {}).next;
  cluster.upgrade(1, order_application({}));
  EXPECT_THAT(failure_of(cluster, [](const services& names) { return read_changes<order>(names, "order"); }),
              HasSubstr("set keyed_options::change_retention"));
  cluster.advance(65s);
  change(cluster, "unseen", {.value = order{"ada"}});
  cluster.upgrade(1, order_application());
  EXPECT_TRUE(is_told_of_a_gap(cluster, cursor));
}

TEST(change_cursors, a_restored_cluster_refuses_all_earlier_ones) {
  std::string backup, earlier, lost;
  {
    test_cluster cluster{3, order_application(), {.partitions = 2}};
    earlier = changes_after(cluster, {}).next;
    change(cluster, "a", {.value = order{"kept"}});
    backup = cluster.node(1).await(cluster.node(1).backup());
    change(cluster, "a", {.value = order{"lost"}});
    lost = changes_after(cluster, earlier).next;
  }
  test_cluster restored{3, order_application(), {.backup = backup}};
  // The reader of this cursor may have scanned the keys after the backup.
  EXPECT_TRUE(is_told_of_a_gap(restored, earlier));
  const auto fresh = changes_after(restored, {}).next;
  for (const auto* customer : {"new", "newer"}) change(restored, "a", {.value = order{customer}});
  EXPECT_TRUE(is_told_of_a_gap(restored, lost));
  EXPECT_EQ(changes_after(restored, fresh).changes.size(), 2U);
}

}  // namespace

}  // namespace orders
