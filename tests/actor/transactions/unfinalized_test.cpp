// SPDX-License-Identifier: BSD-3-Clause
// Goal: until an upgrade is finalized, nothing is stored that the previous release could not use, and each
// feature that is off names the command.
#include "bank_cluster.hpp"
#include "bulwark/parts/schedules.hpp"
#include "parts/outbox_admin.hpp"

namespace bank {
namespace {

int pool_or_failure(workflow& flow, const order& input) {
  if (input.number == 0) flow.step("fail", [] { throw workflow_failed{"no"}; });
  return static_cast<int>(
      flow.parallel_for(std::vector{0, 1, 2}, 2, [](int) { return step_task("task", [] {}); }).size());
}

application with_new_features() {
  auto app = workflow_application(pool_or_failure);
  app.parts.push_back(schedules({{"daily", "@daily", "UTC", scheduled_job(receipt{})}}));
  app.parts.push_back(outbox_admin(with_parts_taken_in(app).states));
  return app;
}

using unfinalized_clusters = with_partitions;

TEST_P(unfinalized_clusters, have_the_new_features_only_after_the_finalization) {
  test_cluster cluster{3, with_new_features(), {.partitions = GetParam(), .starts_unfinalized = true}};
  const auto node = cluster.node(1);
  const workflow_client client{node.services()};
  const auto names_command = HasSubstr("run `upgrade finalize`");
  EXPECT_THAT(warnings_of(node), names_command);
  node.await(when_all(client.start("failed", order{0}), client.start("pool", order{1})));
  EXPECT_EQ(node.await(client.status("failed", 1s)).journal.at(0).started_ms, 0);
  EXPECT_THAT(node.await(client.status("pool", 1s)).pause_reason, names_command);
  EXPECT_THAT(error_of(cluster, client.resume("failed")), names_command);
  EXPECT_THAT(error_of(cluster, client.purge("failed")), names_command);
  EXPECT_THAT(error_of(cluster, client.signal_with_start("new", order{}, approval{})), names_command);
  EXPECT_THAT(ask_admin(cluster, "schedule", {{"action", "pause"}, {"name", "daily"}}).dump(), names_command);
  EXPECT_THAT(ask_admin(cluster, "bulwark.outbox", {{"action", "list"}}).dump(), names_command);
  cluster.call(account_of(node.services(), "a"), relay{1, "b"});

  cluster.kill(2);
  EXPECT_THAT([&] { cluster.finalize_upgrade(); },
              testing::ThrowsMessage<test_cluster_error>(HasSubstr("n2 is down")));
  cluster.recover();
  cluster.finalize_upgrade();
  cluster.call(account_of(node.services(), "a"), relay{2, "b"});
  EXPECT_EQ(node.await(client.result<order>("pool", 50s)), 3);
  EXPECT_TRUE(node.await(client.purge("failed")));
  EXPECT_THAT(look_at(cluster, "b").log, ElementsAre(1, 2));
  cluster.advance(5s);
  for (const auto id : cluster.nodes()) EXPECT_EQ(warnings_of(cluster.node(id)), "") << id;
}

TEST_P(unfinalized_clusters, do_not_start_a_workflow_over_that_fails_while_it_is_being_resumed) {
  int charges = 0;
  const auto charge_and_fail = [&](workflow& flow, const order&) -> int {
    flow.step("charge", [&] { ++charges; });
    flow.wait_for<approval>();
    throw workflow_failed{"no"};
  };
  test_cluster cluster{
      3, workflow_application(charge_and_fail), {.partitions = GetParam(), .starts_unfinalized = true}};
  const auto near = cluster.node(1), far = cluster.node(cluster.leader() == 3 ? 2 : 3);
  for (int number = 0; number < 12; ++number)
    near.await(workflow_client{near.services()}.start(std::to_string(number), order{}));
  cluster.advance(1s);
  cluster.set_network(far.id(), {.delay = 150ms});
  for (int number = 0; number < 12; ++number) {
    far.start(workflow_client{far.services()}.resume(std::to_string(number)));
    cluster.advance(200ms);
    near.start(workflow_client{near.services()}.signal(std::to_string(number), approval{}));
    cluster.advance(1500ms);
  }
  EXPECT_EQ(charges, 12);
}

TEST_P(unfinalized_clusters, keep_their_version_through_restarts_and_lost_disks) {
  test_cluster cluster{3, with_new_features(), {.partitions = GetParam(), .starts_unfinalized = true}};
  for (const bool is_finalized : {false, true}) {
    if (is_finalized) cluster.finalize_upgrade();
    cluster.lose_disk(1);
    cluster.recover();
    for (const auto id : cluster.nodes()) cluster.kill(id);
    cluster.recover();
    for (const auto id : cluster.nodes())
      EXPECT_EQ(warnings_of(cluster.node(id)).find("finalize") == std::string::npos, is_finalized) << id;
  }
}

INSTANTIATE_TEST_SUITE_P(partitions, unfinalized_clusters, testing::Values(0, 4));

}  // namespace
}  // namespace bank
