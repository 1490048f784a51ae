// SPDX-License-Identifier: BSD-3-Clause
// Goal: a workflow is compensated when it must be and only then, waits as long as it was told, and says truly
// why it has stopped. A test deploys new code by assigning to `code`.
#include "bulwark/parts/schedules.hpp"
#include "workflow_fixture.hpp"

namespace bank {
namespace {

using workflow_endings = workflow_fixture;

TEST_P(workflow_endings, a_long_first_delay_raises_the_default_of_the_longest) {
  std::vector<duration> attempts;
  code = [&](workflow& flow, const order&) {
    const auto flaky = [&] {
      attempts.push_back(cluster.elapsed());
      if (attempts.size() < 3) throw std::runtime_error{"down"};
    };
    flow.step("ship", flaky, {.delays = {.initial = 6s, .jitter = 0}});
    return 0;
  };
  start();
  EXPECT_EQ(status(30s).state, workflow_state::completed);
  ASSERT_EQ(attempts.size(), 3U);
  EXPECT_GE(attempts[1] - attempts[0], 6s);
  EXPECT_GE(attempts[2] - attempts[1], 12s);
}

TEST_P(workflow_endings, invalid_options_pause_a_workflow_until_they_are_corrected) {
  step_options first, last{.attempts = 0};
  transaction_options calling{.attempt_timeout = 1min};
  code = [&](workflow& flow, const order&) {
    act(flow, "charge", first);
    flow.on_failure([&] { act(flow, "refund"); });
    act(flow, "ship", last);
    return flow.call(flow.keyed("account")["a"], change{1}, calling);
  };
  start();
  EXPECT_THAT(status().pause_reason, HasSubstr("the step \"ship\" are invalid: attempts is 0"));
  last = {};
  first.timeout = {};  // The options of a finished step do not matter.
  node.await(client.retry("w"));
  EXPECT_THAT(status().pause_reason, HasSubstr("attempt_timeout is out of range"));
  calling = {};
  EXPECT_EQ(status(20s).state, workflow_state::completed);
  EXPECT_THAT(effects, ElementsAre("charge", "ship"));
}

TEST_P(workflow_endings, a_workflow_with_invalid_options_can_be_cancelled) {
  code = [&](workflow& flow, const order&) {
    flow.on_failure([&] { act(flow, "refund"); });
    act(flow, "ship", {.attempts = 0});
    return 0;
  };
  start();
  EXPECT_EQ(status().state, workflow_state::paused);
  EXPECT_TRUE(node.await(client.cancel("w")));
  EXPECT_EQ(status().state, workflow_state::cancelled);
  EXPECT_THAT(effects, ElementsAre("refund"));
}

TEST_P(workflow_endings, a_parent_cannot_catch_its_cancellation) {
  code = [&](workflow& flow, const order& input) {
    if (input.number == 0) return flow.wait_for<approval>().value;
    flow.on_failure([&] { act(flow, "release"); });
    try {
      return flow.child(order{0});
    } catch (const step_failed&) {
      flow.on_failure([&] { act(flow, "wrong"); });
      return -1;
    }
  };
  start();
  cluster.advance(1s);
  EXPECT_TRUE(node.await(client.cancel("w")));
  EXPECT_EQ(status().state, workflow_state::cancelled);
  EXPECT_THAT(effects, ElementsAre("release"));
}

TEST_P(workflow_endings, a_cancellation_during_the_last_step_takes_effect) {
  code = [&](workflow& flow, const order&) {
    flow.step("ship", [] { return wait_for(2s); });
    flow.on_failure([&] { act(flow, "recall"); });
    return 0;
  };
  start();
  cluster.advance(1s);
  EXPECT_TRUE(node.await(client.cancel("w")));
  EXPECT_EQ(status(3s).state, workflow_state::cancelled);
  EXPECT_THAT(effects, ElementsAre("recall"));
}

TEST_P(workflow_endings, tasks_whose_results_are_too_large_are_undone) {
  code = [&](workflow& flow, const order& input) {
    const auto large = [] { return std::string(2000, 'x'); };
    std::vector<workflow_task<std::string>> tasks;
    while (tasks.size() < 62) tasks.push_back(step_task("small", [] { return std::string{}; }));
    tasks.push_back(step_task("large", large).undone_by([&] { act(flow, "undo step"); }));
    tasks.push_back(step_task("broken", []() -> std::string { throw workflow_failed{"no"}; }).undone_by([&] {
      act(flow, "wrong");
    }));
    flow.parallel(tasks);
    return input.number;
  };
  start();
  EXPECT_THAT(status(5s).problem, testing::ContainsRegex("\"large\" failed: its result takes 2... bytes"));
  EXPECT_THAT(effects, ElementsAre("undo step"));
}

TEST_P(workflow_endings, the_longest_times_do_not_end_at_once) {
  using namespace std::chrono;
  // The compiler must not see the values, because it may do anything with an overflow.
  std::vector never{sys_seconds{sys_days{year{9999} / 12 / 31}}, sys_seconds::max()};
  std::vector longest{hours::max(), hours{3'000'000}};
  code = [&](workflow& flow, const order& input) {
    if (input.number < 2) flow.sleep_until(never[input.number]);
    if (input.number == 2 || input.number == 3) flow.sleep(longest[input.number - 2]);
    if (input.number == 4) flow.sleep(bulwark::duration::max());
    return flow.wait_for<approval>(longest[0]).value_or(approval{-1}).value;
  };
  for (int number = 0; number < 6; ++number) start(number, std::to_string(number));
  cluster.advance(2s);
  for (int number = 0; number < 6; ++number) {
    const auto record = status({}, std::to_string(number));
    EXPECT_EQ(record.state, workflow_state::waiting) << number;
    EXPECT_EQ(record.journal.size(), 1U) << number;
  }
  EXPECT_EQ(ask_admin(cluster, "workflow", {{"action", "show"}, {"id", "1"}})["steps"][0]["due"],
            "9999-12-31T23:59:59Z");
  const auto result = node.start(client.result<order>("5", longest[0]));
  cluster.advance(1s);
  node.await(client.signal("5", approval{8}));
  cluster.advance(1s);
  EXPECT_EQ(result->value, 8);
}

TEST_P(workflow_endings, a_changed_result_type_names_its_entry) {
  bool is_changed = false;
  code = [&](workflow& flow, const order&) {
    act(flow, "first");
    const auto price = step_task("price", [] { return 5; });
    if (is_changed) {
      flow.parallel(price, step_task("quote", [] { return account{}; }), price);
    } else {
      flow.parallel(price, step_task("quote", [] { return 7; }), price);
    }
    return flow.wait_for<approval>().value;
  };
  start();
  cluster.advance(1s);
  is_changed = true;
  approve();
  EXPECT_THAT(status().pause_reason, HasSubstr("at entry 3: the result of the step \"quote\""));
  EXPECT_THAT(node.get("/workflows/order/w").body, HasSubstr("the journal at entry 3; an operator can see"));
}

TEST_P(workflow_endings, a_compensation_gets_the_answer_of_a_later_has_change) {
  bool is_deployed = false;
  code = [&](workflow& flow, const order&) -> int {
    const auto has = [&](const char* change) { return is_deployed && flow.has_change(change); };
    flow.on_failure([&] {
      act(flow, has("provider") ? "new refund" : "old refund");
      if (has("apology")) act(flow, "apologize");
    });
    act(flow, has("provider") ? "new charge" : "old charge");
    flow.wait_for<approval>();
    throw workflow_failed{"no"};
  };
  for (int run = 0; run < 2; ++run) {
    start();
    cluster.advance(1s);
    is_deployed = true;
    approve();
    EXPECT_EQ(status().state, workflow_state::failed);
    node.await(client.purge("w"));
  }
  EXPECT_THAT(effects,
              ElementsAre("old charge", "old refund", "apologize", "new charge", "new refund", "apologize"));
}

TEST_P(workflow_endings, has_change_gives_one_answer_per_name) {
  bool is_deployed = false;
  code = [&](workflow& flow, const order&) {
    if (is_deployed && flow.has_change("visa")) act(flow, "apply");
    flow.wait_for<approval>();
    if (is_deployed && flow.has_change("visa")) act(flow, "attach");
    flow.sleep(1s);
    return 0;
  };
  start();
  cluster.advance(1s);
  is_deployed = true;
  approve();
  EXPECT_EQ(status(3s).state, workflow_state::completed);
  EXPECT_THAT(effects, IsEmpty());
  start(1, "new");
  node.await(client.signal("new", approval{}));
  EXPECT_EQ(status(3s, "new").state, workflow_state::completed);
  EXPECT_THAT(effects, ElementsAre("apply", "attach"));
}

/// A run that kept trying for longer could find the name expired, and would commit it a second time.
TEST_P(workflow_endings, a_transaction_checks_the_journal_again_before_its_name_can_expire) {
  code = [](workflow& flow, const order& unhandled) {
    return flow.call(flow.keyed("account")["a"], unhandled, {.timeout = 1h});
  };
  start();
  cluster.advance(18s);
  EXPECT_GT(status({}).journal.at(0).failures, 0U);
}

INSTANTIATE_TEST_SUITE_P(partitions, workflow_endings, testing::Values(0, 4));

using stopped_workflows = with_partitions;

TEST_P(stopped_workflows, one_that_kept_crashing_is_paused_and_holds_up_no_schedule) {
  const std::string first = "report@2030-01-01T00:00:10Z";
  std::uint32_t runs_on = 0;
  int later_runs = 0;
  bool is_deadly = true;
  const auto report = [&](workflow& flow, const order&) {
    flow.step("report", [&] {
      if (flow.id() == first) runs_on = flow.names().node();
      later_runs += flow.id() != first ? 1 : 0;
      return wait_for(flow.id() == first && is_deadly ? 1h : 0h);
    });
    return 0;
  };
  auto app = workflow_application(report);
  app.parts.push_back(schedules({{"report", "10-59/5 * * * * *", "UTC", scheduled_workflow(order{})}}));
  test_cluster cluster{3, app, {.partitions = GetParam()}};
  for (int crash = 0; crash < 5; ++crash) {
    for (int second = 0; second < 60 && runs_on == 0; ++second) cluster.advance(1s);
    ASSERT_NE(runs_on, 0U);
    ASSERT_EQ(later_runs, 0);
    cluster.restart(std::exchange(runs_on, 0));
  }
  cluster.advance(25s);
  EXPECT_GT(later_runs, 0);
  const auto listed = [&](const char* state) {
    return ask_admin(cluster, "workflow",
                     {{"action", "list"}, {"states", {state}}, {"limit", 9}})["workflows"];
  };
  ASSERT_EQ(listed("paused").size(), 1U);
  EXPECT_THAT(listed("paused")[0].value("problem", ""), HasSubstr("crashed its node 5 times"));
  EXPECT_THAT(listed("running").dump(), testing::Not(HasSubstr(first)));
  EXPECT_THAT(ask_admin(cluster, "workflow", {{"action", "count"}}).dump(),
              HasSubstr(R"({"state":"paused","workflows":1})"));
  is_deadly = false;
  const workflow_client client{cluster.node(1).services()};
  EXPECT_TRUE(cluster.node(1).await(client.retry(first)));
  EXPECT_EQ(cluster.node(1).await(client.result<order>(first, 20s)), 0);
}

INSTANTIATE_TEST_SUITE_P(partitions, stopped_workflows, testing::Values(0, 4));

}  // namespace
}  // namespace bank
