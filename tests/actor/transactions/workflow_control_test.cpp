// SPDX-License-Identifier: BSD-3-Clause
// Goal: each signal that is acknowledged has its effect, and operators can resume, list and purge workflows.
#include "workflow_fixture.hpp"

namespace bank {
namespace {

struct workflow_control : workflow_fixture {
  std::string admin(const nlohmann::json& request) { return ask_admin(cluster, "workflow", request).dump(); }
  std::string resume(const std::string& id = "w") { return admin({{"action", "resume"}, {"id", id}}); }
};

TEST_P(workflow_control, another_signal_with_a_used_key_is_refused) {
  code = [](workflow& flow, const order&) {
    const int first = flow.wait_for<approval>().value;
    return 10 * first + flow.wait_for<approval>().value;
  };
  start();
  for (int repeat = 0; repeat < 2; ++repeat) node.await(client.signal("w", approval{1}, "key"));
  EXPECT_THAT(error_of(cluster, client.signal("w", approval{2}, "key")),
              testing::ContainsRegex("refused: .*already used for another signal"));
  EXPECT_THAT(error_of(cluster, client.signal("w", receipt{1}, "key")), HasSubstr("another signal"));
  EXPECT_EQ(node.post("/workflows/order/w/approval", R"({"value": 2})", "key").status, 400U);
  approve(3);
  EXPECT_EQ(result(), 13);
  node.await(client.signal("w", approval{1}, "key"));
}

TEST_P(workflow_control, a_key_counts_again_after_a_start_over_or_a_purge_but_not_after_restart_with) {
  code = [&](workflow& flow, const order& input) -> int {
    act(flow, std::to_string(flow.wait_for<approval>().value));
    if (input.number == 1) flow.restart_with(order{2});
    throw workflow_failed{"no"};
  };
  const auto send_twice = [&](int value) {
    for (int repeat = 0; repeat < 2; ++repeat) {
      node.await(client.signal("w", approval{value}, "key"));
      cluster.advance(200ms);
    }
  };
  start();
  send_twice(1);
  approve(2);
  EXPECT_EQ(status().state, workflow_state::failed);
  EXPECT_TRUE(node.await(client.retry("w")));
  send_twice(3);
  EXPECT_TRUE(node.await(client.purge("w")));
  EXPECT_THAT(error_of(cluster, client.signal("w", approval{3}, "key")), HasSubstr("no workflow"));
  start(2);
  send_twice(4);
  EXPECT_THAT(effects, ElementsAre("1", "2", "3", "4"));
}

TEST_P(workflow_control, a_signal_that_has_just_overtaken_the_start_is_delivered) {
  code = [](workflow& flow, const order&) {
    int sum = 0;
    while (const auto signal = flow.wait_for<approval>(2s)) sum += signal->value;
    return sum;
  };
  const auto early = node.start(client.signal("w", approval{5}, "key"));
  const auto by_http = node.start(
      node.http({.method = "POST", .target = "/workflows/order/w/approval", .body = R"({"value": 20})"}));
  cluster.advance(50ms);
  start();
  EXPECT_EQ(result(), 25);
  EXPECT_TRUE(early->value);
}

TEST_P(workflow_control, a_signal_can_wait_for_its_workflow_or_start_it) {
  code = [](workflow& flow, const order& input) {
    int sum = input.number;
    while (const auto signal = flow.wait_for<approval>(input.number == 100 ? 0s : 2s)) sum += signal->value;
    return sum;
  };
  EXPECT_THAT(error_of(cluster, client.signal_when_started("w", approval{}, 1s)), HasSubstr("no workflow"));
  const auto early = node.start(client.signal_when_started("w", approval{5}, std::chrono::hours::max()));
  const auto by_http = node.start(node.http(
      {.method = "POST", .target = "/workflows/order/w/approval?wait_ms=5000", .body = R"({"value": 20})"}));
  cluster.advance(2s);
  start();
  EXPECT_EQ(result(), 26);
  EXPECT_TRUE(early->value);

  EXPECT_TRUE(node.await(client.signal_with_start("atomic", order{100}, approval{7})));
  EXPECT_EQ(result("atomic"), 107);
  EXPECT_THAT(error_of(cluster, client.signal_with_start("atomic", order{}, approval{})),
              HasSubstr("already finished"));
  for (int repeat = 0; repeat < 2; ++repeat)
    EXPECT_TRUE(node.await(client.signal_with_start("sum", order{1}, approval{10}, "first")));
  EXPECT_FALSE(node.await(client.signal_with_start("sum", order{2}, approval{20})));
  EXPECT_THAT(error_of(cluster, client.signal_with_start("sum", receipt{}, approval{})),
              HasSubstr("of the kind order"));
  EXPECT_EQ(result("sum"), 31);
}

caf::behavior dispatching(keyed_actor<account>* self, const services& names) {
  return handlers(self, [=](const approval& signal) {
    workflow_client{names}.signal_when_saved(self, self->key(), signal);
    if (signal.value < 0) throw std::runtime_error{"negative"};
  });
}

using saved_signals = with_partitions;

TEST_P(saved_signals, arrive_once_and_in_order_even_before_the_start_and_expire_without_one) {
  const auto digits = [](workflow& flow, const order&) {
    int number = 0;
    while (const auto signal = flow.wait_for<approval>(3s)) number = 10 * number + signal->value;
    return number;
  };
  auto app = workflow_application(digits, {.retention = 10s});
  app.parts.push_back(keyed_service("desk", dispatching));
  skewed_cluster cluster{app, {.partitions = GetParam()}};
  const auto desk = cluster.node(1).services().keyed("desk");
  const workflow_client client{cluster.node(1).services()};
  for (const int value : {1, -5, 2}) cluster.try_call(desk["w"], approval{value});
  cluster.call(desk["late"], approval{9});
  cluster.advance(1s);
  EXPECT_THAT(error_of(cluster, client.status("w")), HasSubstr("no workflow"));
  EXPECT_THAT(cluster.node(1).await(list_workflows(cluster.node(1).services())).workflows, IsEmpty());
  cluster.node(1).await(client.start("w", order{}));
  cluster.call(desk["w"], approval{3});
  EXPECT_EQ(cluster.node(1).await(client.result<order>("w", 9s)), 123);
  cluster.advance(9s);
  cluster.node(1).await(client.start("late", order{}));
  EXPECT_EQ(cluster.node(1).await(client.result<order>("late", 9s)), 0);
}

TEST_P(saved_signals, wait_for_the_resumption_of_a_failed_workflow) {
  auto app = workflow_application(
      [](workflow& flow, const order&) { return flow.wait_for<approval>(1s).value().value; });
  app.parts.push_back(keyed_service("desk", dispatching));
  skewed_cluster cluster{app, {.partitions = GetParam()}};
  const auto node = cluster.node(1);
  const workflow_client client{node.services()};
  node.await(client.start("w", order{}));
  EXPECT_EQ(node.await(client.status("w", 3s)).state, workflow_state::failed);
  cluster.call(node.services().keyed("desk")["w"], approval{4});
  cluster.advance(1s);
  EXPECT_TRUE(node.await(client.resume("w")));
  EXPECT_EQ(node.await(client.result<order>("w", 3s)), 4);
}

TEST_P(workflow_control, a_failed_workflow_resumes_at_its_step_with_its_signals) {
  bool is_broken = true;
  std::set<std::string> keys;
  code = [&](workflow& flow, const order&) {
    act(flow, "charge");
    flow.sleep(1s);
    flow.parallel(step_task("pack", [&] { effects.emplace_back("pack"); }), step_task("ship", [&] {
                    keys.insert(flow.idempotency_key());
                    if (is_broken) throw workflow_failed{"no van"};
                  }));
    return flow.call(flow.keyed("account")["a"], change{-150}) + flow.wait_for<approval>().value;
  };
  start();
  approve(7);
  for (int round = 0; round < 2; ++round) {
    EXPECT_THAT(status(5s).problem, HasSubstr("no van"));
    is_broken = round == 0;
    EXPECT_EQ(resume(), R"({"changed":1})");
  }
  EXPECT_THAT(status(5s).problem, HasSubstr("overdrawn"));
  cluster.call(account_of(node.services(), "a"), change{100});
  EXPECT_TRUE(node.await(client.resume("w")));
  EXPECT_EQ(result(), 57);
  EXPECT_THAT(effects, ElementsAre("charge", "pack"));
  EXPECT_EQ(keys.size(), 1U);
  EXPECT_EQ(resume(), R"({"changed":0})");
}

TEST_P(workflow_control, a_compensated_workflow_starts_over_only_on_request) {
  bool can_refund = false;
  code = [&](workflow& flow, const order&) -> int {
    act(flow, "charge");
    flow.on_failure([&] {
      flow.step("refund", [&] {
        if (!can_refund) throw workflow_failed{"bank is down"};
      });
    });
    throw workflow_failed{"no van"};
  };
  start();
  EXPECT_EQ(status().state, workflow_state::paused);
  can_refund = true;
  EXPECT_EQ(resume(), R"({"changed":1})");
  EXPECT_EQ(status().state, workflow_state::failed);
  for (const auto* action : {"resume", "retry"})
    EXPECT_THAT(admin({{"action", action}, {"id", "w"}}),
                testing::ContainsRegex("has been compensated.*--start-over"));
  EXPECT_THAT(effects, ElementsAre("charge"));
  const auto steps = ask_admin(cluster, "workflow", {{"action", "show"}, {"id", "w"}})["steps"];
  EXPECT_EQ(steps[0]["is_compensation"], false);
  EXPECT_EQ(steps[1]["is_compensation"], true);
  EXPECT_GE(steps[1]["took_ms"], 900);
  EXPECT_EQ(admin({{"action", "start_over"}, {"id", "w"}}), R"({"changed":1})");
  status();
  EXPECT_THAT(effects, ElementsAre("charge", "charge"));
}

TEST_P(workflow_control, workflows_are_listed_by_kind_state_and_age_and_changed_in_bulk) {
  code = [](workflow& flow, const order& input) {
    return input.number == 0 ? 0 : flow.wait_for<approval>().value;
  };
  start(0, "old done");
  start(1, "old waiting");
  cluster.advance(5s);
  start(1, "new waiting");
  node.await(client.start("other", receipt{}));
  cluster.advance(1s);
  const auto ids = [&](const workflow_filter& filter) {
    std::vector<std::string> found;
    for (const auto& listed : node.await(list_workflows(node.services(), filter)).workflows)
      found.push_back(listed.id);
    return found;
  };
  EXPECT_THAT(ids({.kind = "receipt"}), ElementsAre("other"));
  EXPECT_THAT(ids({.older_than = 4s}), ElementsAre("old done", "old waiting"));
  EXPECT_THAT(ids({.states = {workflow_state::waiting}, .newer_than = 4s}), ElementsAre("new waiting"));
  EXPECT_THAT(ids({.older_than = std::chrono::hours::max()}), IsEmpty());
  EXPECT_THAT(admin({{"action", "purge"}, {"ids", {"old done", "old waiting"}}}),
              testing::ContainsRegex(R"("changed":1,.*"old waiting".*has not finished)"));
  EXPECT_EQ(admin({{"action", "cancel"}, {"ids", {"other", "new waiting"}}, {"states", {"waiting"}}}),
            R"({"changed":1,"errors":[]})");
  EXPECT_THAT(ids({.kind = "order"}), ElementsAre("new waiting", "old waiting"));
  EXPECT_THAT(admin({{"action", "count"}}), HasSubstr(R"({"state":"completed","workflows":0})"));
  EXPECT_TRUE(node.await(client.start("old done", order{0})));
}

TEST_P(workflow_control, a_workflow_whose_job_was_lost_gets_another) {
  bool hangs = true;
  code = [&](workflow& flow, const order&) {
    flow.step("slow", [&] { return wait_for(hangs ? 1h : 0h); }, {.timeout = 2h});
    return 1;
  };
  start();
  // A run gets a job when it is taken over.
  cluster.advance(100ms);
  cluster.crash('n' + std::to_string(cluster.host_of("bulwark.workflows", "w")) + "/app/workflows");
  cluster.advance(8s);
  const auto running = status();
  const auto job = consensus::workflows::unique_name("w", running.nonce, running.run);
  hangs = false;
  cluster.advance(54s);
  EXPECT_EQ(status({}).run, running.run) << "a healthy run is left alone";
  const job_queue runs{node.services().own_state("bulwark.workflow-runs")};
  ASSERT_EQ(node.await(runs.steer(consensus::jobs::order::cancel, job)), 1U);
  cluster.advance(50s);
  EXPECT_EQ(result(), 1);
}

INSTANTIATE_TEST_SUITE_P(partitions, workflow_control, testing::Values(0, 4));
INSTANTIATE_TEST_SUITE_P(partitions, saved_signals, testing::Values(0, 4));

}  // namespace
}  // namespace bank
