// SPDX-License-Identifier: BSD-3-Clause
// Goal: neither one wrong clock nor a long isolation makes anything happen twice or early.
// Method: three nodes, with and without partitions. Each node has its turn at being the faulty one.
#include "bank_cluster.hpp"
#include "bulwark/consensus/ask_once.hpp"
#include "bulwark/parts/schedules.hpp"

namespace bank {
namespace {

using clocks = with_partitions;

std::string account_on(test_cluster& cluster, std::uint32_t node) {
  for (int number = 0; number < 1000; ++number)
    if (auto key = 'k' + std::to_string(number); cluster.host_of("account", key) == node) return key;
  throw std::runtime_error{"the node hosts no key"};
}

int deposit_once(test_cluster& cluster, const std::string& key) {
  return cluster.await_with_retries(
      [&](const services& names) { return ask_once(account_of(names, key), 10s, "deposit", change{5}); });
}

void skew_briefly(test_cluster& cluster, std::uint32_t node, duration offset) {
  cluster.skew_clock(node, offset);
  cluster.advance(3s);
  cluster.skew_clock(node, {});
  cluster.advance(4s);
}

TEST_P(clocks, one_that_is_ahead_expires_no_idempotency_key) {
  test_cluster cluster{3, bank_application(), {.partitions = GetParam()}};
  for (const auto node : cluster.nodes()) {
    const auto key = account_on(cluster, node);
    deposit_once(cluster, key);
    skew_briefly(cluster, node, 25h);
    EXPECT_EQ(deposit_once(cluster, key), 105) << 'n' << node;
  }
}

TEST_P(clocks, one_that_is_behind_stores_no_idempotency_key_that_has_expired) {
  test_cluster cluster{3, bank_application(), {.partitions = GetParam()}};
  for (const auto node : cluster.nodes()) {
    const auto key = account_on(cluster, node);
    cluster.skew_clock(node, -25h);
    deposit_once(cluster, key);
    skew_briefly(cluster, node, -25h);
    EXPECT_EQ(deposit_once(cluster, key), 105) << 'n' << node;
  }
}

TEST(two_clocks, that_disagree_expire_nothing) {
  test_cluster cluster{2, bank_application()};
  int balance = 100;
  for (const auto node : cluster.nodes())
    for (const auto offset : {25h, -25h}) {
      const auto deposit = [&, name = std::to_string(balance)](const services& names) {
        return ask_once(account_of(names, "a"), 10s, name, change{5});
      };
      cluster.skew_clock(node, offset);
      cluster.advance(4s);
      balance = cluster.await_with_retries(deposit);
      skew_briefly(cluster, node, offset);
      skew_briefly(cluster, node, -offset);
      EXPECT_EQ(cluster.await_with_retries(deposit), balance) << 'n' << node << ", " << offset.count();
    }
}

TEST_P(clocks, a_node_that_starts_with_a_wrong_one_forgets_no_job_and_runs_none_early) {
  test_cluster cluster{3, bank_application(), {.partitions = GetParam()}};
  const auto submit = [&](const std::string& id, duration after) {
    return cluster.await_with_retries(
        [&](const services& names) { return job_queue{names}.submit(id, receipt{}, {.after = after}); });
  };
  submit("done", {});
  submit("later", 1h);
  cluster.advance(1s);
  for (const auto node : cluster.nodes()) {
    cluster.skew_clock(node, 25h);
    cluster.restart(node);
    submit(std::to_string(node), {});
    skew_briefly(cluster, node, 25h);
    EXPECT_FALSE(submit("done", {})) << 'n' << node;
  }
  EXPECT_EQ(
      cluster.await_with_retries([](const services& names) { return job_queue{names}.find("later"); }).state,
      consensus::jobs::job_state::waiting);
}

caf::behavior counting(service_actor* self, int* calls) {
  return handlers(self, [calls](const change&) { return ++*calls; });
}

TEST_P(clocks, one_that_is_ahead_expires_no_stored_response) {
  int calls = 0;
  auto app = bank_application();
  app.parts.push_back(service("desk", counting, &calls));
  app.parts.push_back(http_front({offer<change>("desk")}));
  test_cluster cluster{3, app, {.partitions = GetParam()}};
  for (const auto node : cluster.nodes()) {
    EXPECT_EQ(cluster.node(node).post("/services/desk/change", "{}", "first").body, "1");
    cluster.skew_clock(node, 25h);
    EXPECT_EQ(cluster.node(node).post("/services/desk/change", "{}", "first").body, "1");
    skew_briefly(cluster, node, 25h);
  }
}

TEST_P(clocks, one_that_is_ahead_ends_no_sleep_and_fires_no_schedule_but_is_reported) {
  const auto sleeping = [](workflow& flow, const order&) {
    flow.sleep(1h);
    return 0;
  };
  auto app = workflow_application(sleeping);
  app.parts.push_back(schedules({{"noon", "0 12 * * *", "UTC", scheduled_job(receipt{})}}));
  test_cluster cluster{3, app, {.partitions = GetParam()}};
  const workflow_client client{cluster.node(1).services()};
  cluster.node(1).await(client.start("w", order{}));
  cluster.advance(3s);
  for (const auto node : cluster.nodes()) {
    cluster.skew_clock(node, 25h);
    cluster.advance(2s);
    EXPECT_THAT(warnings_of(cluster.node(node)), HasSubstr("clock is 90000 s ahead"));
    EXPECT_EQ(warnings_of(cluster.node(node % 3 + 1)), "");
    skew_briefly(cluster, node, 25h);
    EXPECT_EQ(warnings_of(cluster.node(node)), "");
  }
  EXPECT_EQ(cluster.node(1).await(client.status("w")).state, workflow_state::waiting);
  EXPECT_THAT(job_ids(cluster), IsEmpty());

  for (const auto node : cluster.nodes()) cluster.skew_clock(node, 13h);
  EXPECT_EQ(cluster.node(1).await(client.result<order>("w", 5s)), 0) << "a majority does set the time";
  cluster.advance(3s);
  EXPECT_THAT(job_ids(cluster), ElementsAre("noon@2030-01-01T12:00:00Z"));
}

TEST_P(clocks, a_host_that_was_isolated_for_longer_than_a_receipt_lasts_repeats_no_message) {
  test_cluster cluster{3,
                       {.name = "bank",
                        .parts = {keyed_service("account", banking, {.receipt_retention = 10s}),
                                  durable_jobs({worker_for<receipt>([](const receipt&) {})})}},
                       {.partitions = GetParam()}};
  const auto sender = account_on(cluster, 1), receiver = account_on(cluster, 2);
  cluster.call(account_of(cluster.node(1).services(), sender), relay{7, receiver});
  cluster.partition({1});
  cluster.advance(20s);
  cluster.heal();
  cluster.advance(6s);
  EXPECT_THAT(look_at(cluster, receiver).log, ElementsAre(7));
}

INSTANTIATE_TEST_SUITE_P(partitions, clocks, testing::Values(0, 4));

}  // namespace
}  // namespace bank
