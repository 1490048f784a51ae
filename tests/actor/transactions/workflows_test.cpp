// SPDX-License-Identifier: BSD-3-Clause
// Goal: the rules of workflows, one at a time. A test deploys new code by assigning to `code`.
#include <numeric>

#include "bank_cluster.hpp"

namespace bank {
namespace {

struct workflow_rules : with_partitions {
  order_function code;
  std::vector<std::string> effects;
  skewed_cluster cluster{
      workflow_application([this](workflow& flow, const order& input) { return code(flow, input); },
                           {.retention = 20s}),
      {.partitions = GetParam()}};
  const test_node node = cluster.node(1);
  const workflow_client client{node.services()};

  void act(workflow& flow, const std::string& name) {
    flow.step(name, [&] { effects.push_back(name); });
  }
  void start(int number = 1, const std::string& id = "w") {
    EXPECT_TRUE(node.await(client.start(id, order{number})));
  }
  void approve(int value = 1, const std::string& id = "w") { node.await(client.signal(id, approval{value})); }
  int result(const std::string& id = "w") { return node.await(client.result<order>(id, 50s)); }
  std::string failure(const std::string& id = "w") {
    return error_of(cluster, client.result<order>(id, 50s));
  }
  workflow_record status() { return node.await(client.status("w", 500ms)); }
};

TEST_P(workflow_rules, steps_run_once_across_sleeps_and_an_id_starts_once) {
  code = [&](workflow& flow, const order& input) {
    const auto began = flow.now();
    for (int round = 1; round <= input.number; ++round) {
      act(flow, std::to_string(round));
      flow.sleep(2s);
    }
    flow.sleep_until(began + 7s);
    return static_cast<int>((flow.now() - began) / 1s);
  };
  start(2);
  EXPECT_FALSE(node.await(client.start("w", order{9})));
  EXPECT_EQ(status().state, workflow_state::waiting);
  EXPECT_EQ(result(), 7);
  EXPECT_THAT(effects, ElementsAre("1", "2"));
  cluster.advance(25s);
  EXPECT_THAT(failure(), HasSubstr("there is no workflow \"w\""));
}

TEST_P(workflow_rules, a_step_is_retried_with_backoff_and_one_idempotency_key) {
  code = [&](workflow& flow, const order&) {
    const auto flaky = [&]() -> later<int> {
      effects.push_back(flow.idempotency_key());
      if (effects.size() == 1) throw std::runtime_error{"down"};
      if (effects.size() == 2) return wait_for(1h).then([] { return 0; });
      return 7;
    };
    const int value = flow.step("flaky", flaky, {.delays = {.initial = 1s, .jitter = 0}, .timeout = 1s});
    return value + flow.step("flaky", flaky);
  };
  const auto started = cluster.elapsed();
  start();
  EXPECT_EQ(status().journal.at(0).problem, "down");
  EXPECT_EQ(result(), 14);
  EXPECT_GE(cluster.elapsed() - started, 4s);
  EXPECT_THAT(effects, ElementsAre(effects.at(0), effects[0], effects[0], testing::Ne(effects[0])));
}

TEST_P(workflow_rules, failures_are_exceptions_and_a_handler_may_wait) {
  code = [&](workflow& flow, const order&) {
    try {
      return flow.call(flow.keyed("account")["a"], change{-500});
    } catch (const step_failed&) {
      flow.sleep(1s);
      act(flow, "apologize");
      throw;
    }
  };
  start();
  EXPECT_THAT(failure(), testing::ContainsRegex("account/a/change.*overdrawn"));
  EXPECT_THAT(effects, ElementsAre("apologize"));
  cluster.call(account_of(node.services(), "a"), change{1000});
  EXPECT_TRUE(node.await(client.retry("w")));
  EXPECT_EQ(result(), 600);
}

TEST_P(workflow_rules, catching_everything_does_not_break_suspension) {
  code = [&](workflow& flow, const order&) {
    try {
      flow.sleep(1s);
    } catch (...) {
      return -1;
    }
    try {
      flow.sleep(1s);
    } catch (...) {
      act(flow, "wrong");
    }
    while (true) {
      try {
        flow.sleep(1s);
        return 1;
      } catch (...) {
        continue;
      }
    }
  };
  start();
  EXPECT_EQ(result(), 1);
  EXPECT_THAT(effects, IsEmpty());
}

TEST_P(workflow_rules, signals_wait_in_order_and_time_out) {
  code = [](workflow& flow, const order&) {
    flow.sleep(1s);
    int digits = 0;
    while (const auto signal = flow.wait_for<approval>(3s)) digits = 10 * digits + signal->value;
    return digits;
  };
  EXPECT_THAT(error_of(cluster, client.signal("w", approval{})), HasSubstr("no workflow"));
  start();
  approve(1);
  node.await(client.signal("w", approval{2}, "repeated"));
  cluster.advance(2s);
  node.await(client.signal("w", approval{2}, "repeated"));
  approve(3);
  EXPECT_EQ(result(), 123);
  EXPECT_THAT(error_of(cluster, client.signal("w", approval{})), HasSubstr("already finished"));
}

TEST_P(workflow_rules, compensations_run_in_reverse_with_their_own_variables) {
  code = [&](workflow& flow, const order&) -> int {
    for (int round = 1; round <= 2; ++round) {
      const auto name = "undo " + std::to_string(flow.step("do", [&] { return round; }));
      flow.on_failure([&] {
        flow.sleep(1s);
        act(flow, name);
      });
    }
    const auto account = flow.keyed("account")["a"];
    flow.parallel(
        step_task("broken", [] { throw std::runtime_error{"broken"}; }, {.attempts = 2}).undone_by([&] {
          act(flow, "wrong");
        }),
        call_task(account, change{-5}).undone_by([&] { flow.call(account, change{4}); }));
    return 0;
  };
  start();
  EXPECT_THAT(failure(), HasSubstr("the step \"broken\" failed: broken"));
  EXPECT_THAT(effects, ElementsAre("undo 2", "undo 1"));
  EXPECT_EQ(look_at(cluster, "a").balance, 99);
}

TEST_P(workflow_rules, a_failed_compensation_pauses_until_it_is_retried) {
  code = [&](workflow& flow, const order&) -> int {
    flow.on_failure([&] {
      act(flow, "once");
      flow.call(flow.keyed("account")["a"], change{-500});
    });
    throw std::runtime_error{"original"};
  };
  start();
  EXPECT_THAT(status().pause_reason, HasSubstr("overdrawn"));
  cluster.call(account_of(node.services(), "a"), change{1000});
  EXPECT_TRUE(node.await(client.retry("w")));
  EXPECT_THAT(failure(), HasSubstr("original"));
  EXPECT_THAT(effects, ElementsAre("once"));
  EXPECT_EQ(look_at(cluster, "a").balance, 600);
}

TEST_P(workflow_rules, steps_children_and_transactions_run_in_parallel) {
  code = [](workflow& flow, const order& input) {
    if (input.number > 0)
      return flow.step("slow", [&] { return wait_for(1s).then([&] { return input.number; }); });
    const auto key = flow.keyed("account")["a"];
    std::vector tasks{transaction_task(
        "pay", {key}, [&](const transaction& current) { return current.ask(key, change{-99}); })};
    while (tasks.size() < 30) tasks.push_back(child_task(order{100}));
    while (tasks.size() < 64)
      tasks.push_back(step_task("wait", [] { return wait_for(1s).then([] { return 10'000; }); }));
    const auto results = flow.parallel(tasks);
    return std::accumulate(results.begin(), results.end(), 0);
  };
  const auto started = cluster.elapsed();
  start(0);
  EXPECT_EQ(result(), 342'901);
  EXPECT_LT(cluster.elapsed() - started, 2500ms);
}

TEST_P(workflow_rules, cancellation_awaits_the_running_step_and_compensates_children_first) {
  code = [&](workflow& flow, const order& input) {
    if (input.number == 0) flow.step("slow", [] { return wait_for(3s); });
    flow.on_failure([&] { act(flow, "undo " + std::to_string(input.number)); });
    if (input.number > 0) flow.child(order{input.number - 1});
    act(flow, "wrong");
    return 0;
  };
  start(2);
  cluster.advance(1s);
  EXPECT_TRUE(node.await(client.cancel("w")));
  EXPECT_THAT(failure(), HasSubstr("cancelled"));
  EXPECT_THAT(effects, ElementsAre("undo 0", "undo 1", "undo 2"));
  EXPECT_FALSE(node.await(client.cancel("w")));
}

TEST_P(workflow_rules, cancellation_ends_a_wait_and_force_skips_compensation) {
  code = [&](workflow& flow, const order&) {
    flow.on_failure([&] { act(flow, flow.id()); });
    return flow.wait_for<approval>().value;
  };
  start();
  start(1, "forced");
  cluster.advance(1s);
  node.await(when_all(client.cancel("w"), client.force_cancel("forced")));
  EXPECT_EQ(status().state, workflow_state::cancelled);
  EXPECT_THAT(failure("forced"), HasSubstr("without compensation"));
  EXPECT_THAT(effects, ElementsAre("w"));
}

TEST_P(workflow_rules, changed_code_pauses_and_has_change_lets_both_versions_run) {
  code = [&](workflow& flow, const order&) {
    flow.step("price", [] { return 5; });
    return flow.wait_for<approval>().value;
  };
  start();
  cluster.advance(1s);
  const auto reason_with = [&](const order_function& deployed) {
    code = deployed;
    node.await(client.retry("w"));
    return status().pause_reason;
  };
  code = [](workflow& flow, const order&) { return flow.step("screen", [] { return 0; }); };
  approve(4);
  EXPECT_THAT(
      status().pause_reason,
      HasSubstr("entry 1: the code has the step \"screen\" where the journal has the step \"price\""));
  EXPECT_THAT(reason_with([](workflow&, const order&) { return 0; }), HasSubstr("the code ends where"));
  EXPECT_THAT(reason_with([](workflow& flow, const order&) {
                return flow.step("price", [] { return account{}; }).balance;
              }),
              HasSubstr("does not match"));
  cluster.advance(3s);
  EXPECT_THAT(warnings_of(node), HasSubstr("workflows are paused"));
  code = [&](workflow& flow, const order&) {
    if (flow.has_change("screening")) act(flow, flow.id());
    const int price = flow.step("price", [] { return 6; });
    return price * flow.wait_for<approval>().value;
  };
  EXPECT_EQ(result(), 20);
  start(1, "new");
  approve(4, "new");
  EXPECT_EQ(result("new"), 24);
  EXPECT_THAT(effects, ElementsAre("new"));
}

TEST_P(workflow_rules, an_endless_loop_restarts_or_fills_its_journal) {
  code = [&](workflow& flow, const order& input) {
    flow.on_failure([&] { act(flow, "undo"); });
    for (int round = input.number; round < 40; ++round) {
      if (flow.id() == "w" && flow.should_restart()) flow.restart_with(order{round});
      flow.step("large", [] { return std::string(10'000, 'x'); });
    }
    return flow.wait_for<approval>().value;
  };
  start();
  approve(8);
  EXPECT_EQ(result(), 8);
  EXPECT_LE(status().journal.size(), 5u);
  start(1, "full");
  EXPECT_THAT(failure("full"), HasSubstr("the journal is full"));
  EXPECT_THAT(effects, ElementsAre("undo"));
}

TEST_P(workflow_rules, a_call_waits_for_a_missing_handler_and_can_be_cancelled) {
  code = [&](workflow& flow, const order& input) {
    flow.on_failure([&] { act(flow, "undo"); });
    return flow.call(flow.keyed("account")["a"], input);
  };
  start();
  cluster.advance(15s);
  EXPECT_TRUE(status().journal.at(0).is_pending());
  node.await(client.cancel("w"));
  EXPECT_THAT(failure(), HasSubstr("cancelled"));
  EXPECT_THAT(effects, ElementsAre("undo"));
}

TEST_P(workflow_rules, a_slow_branch_neither_delays_the_retries_of_another_nor_is_repeated) {
  code = [&](workflow& flow, const order&) {
    const auto flaky = [&] {
      effects.emplace_back("attempt");
      if (effects.size() < 5) throw std::runtime_error{"down"};
    };
    flow.parallel(step_task("flaky", flaky), step_task("slow", [] { return wait_for(30s); }));
    return 1;
  };
  start();
  cluster.advance(25s);
  EXPECT_EQ(effects.size(), 5u);
  EXPECT_FALSE(node.await(client.retry("w")));
  EXPECT_EQ(node.await(client.result<order>("w", 6s)), 1);
}

TEST(workflow_limits, a_full_table_starts_no_workflow_but_lets_children_run) {
  const auto parent = [](workflow& flow, const order& input) {
    if (input.number == 0) return 7;
    flow.sleep(3s);
    return flow.child(order{0});
  };
  test_cluster cluster{1, workflow_application(parent, {.bytes_max = 20'000})};
  const workflow_client client{cluster.node(1).services()};
  for (int number = 1; number < 100; ++number)
    cluster.node(1).try_await(client.start(std::to_string(number), order{1}));
  EXPECT_THAT(error_of(cluster, client.start("more", order{1})),
              HasSubstr("wait until older entries expire, or raise workflow_storage_options::bytes_max"));
  EXPECT_EQ(cluster.node(1).await(client.result<order>("1", 10s)), 7);
}

TEST_P(workflow_rules, mistakes_are_named) {
  code = [](workflow& flow, const order& input) {
    if (input.number == 0) flow.step("nested", [&] { flow.sleep(1s); });
    if (input.number == 1) flow.step("large", [] { return std::string(40'000, 'x'); });
    if (input.number == 2) flow.parallel(std::vector(65, child_task(order{})));
    if (input.number == 3) flow.step(std::string(201, 'x'), [] {});
    return static_cast<int>(flow.idempotency_key().size());
  };
  int number = 0;
  for (const auto* text : {"a step must not use", "expected at most 32768", "at most 64 tasks",
                           "longer than 200 bytes", "directly in the function"}) {
    start(number++, text);
    EXPECT_THAT(failure(text), HasSubstr(text));
  }
  EXPECT_THAT(error_of(cluster, client.start(std::string(201, 'x'), order{})),
              HasSubstr("expected 1 to 200"));
  EXPECT_THAT(error_of(cluster, client.start("at most 64 tasks", receipt{})), HasSubstr("of the kind order"));
  node.await(client.start("unknown", receipt{}));
  cluster.advance(15s);
  EXPECT_THAT(warnings_of(node), HasSubstr("workflows of kind receipt are due, but no node"));
  node.await(client.force_cancel("unknown"));
  cluster.advance(6s);
  EXPECT_EQ(warnings_of(node), "");
}

TEST_P(workflow_rules, http_starts_signals_and_awaits) {
  code = [](workflow& flow, const order& input) { return input.number * flow.wait_for<approval>().value; };
  EXPECT_EQ(node.get("/workflows/order/w").status, 404u);
  EXPECT_EQ(node.post("/workflows/order/w", R"({"number": "six"})").status, 400u);
  EXPECT_THAT(node.post("/workflows/order/w?wait_ms=200", R"({"number": 6})").body, HasSubstr("waiting"));
  EXPECT_EQ(cluster.node(2).post("/workflows/order/w/approval", R"({"value": 7})").status, 200u);
  EXPECT_EQ(cluster.node(3).get("/workflows/order/w?wait_ms=5000").body,
            R"({"id":"w","state":"completed","problem":"","result":42})");
}

INSTANTIATE_TEST_SUITE_P(partitions, workflow_rules, testing::Values(0, 4));

}  // namespace
}  // namespace bank
