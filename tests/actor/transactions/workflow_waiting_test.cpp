// SPDX-License-Identifier: BSD-3-Clause
// Goal: a workflow waits for the first of several events, runs any number of tasks a few at a time, and can
// stop its steps.
#include <numeric>

#include "workflow_fixture.hpp"

namespace bank {
namespace {

using workflow_waiting = workflow_fixture;

std::vector<int> numbers_below(int count) {
  std::vector<int> numbers(count);
  std::iota(numbers.begin(), numbers.end(), 0);
  return numbers;
}

TEST_P(workflow_waiting, first_of_takes_one_event_and_leaves_the_other_signals) {
  code = [&](workflow& flow, const order&) {
    flow.sleep(1s);
    const auto deadline = flow.now() + 5s;
    while (true) {
      const auto event =
          flow.first_of(on_signal<approval>(), on_timer(deadline), on_signal<receipt>(), on_timer(3s));
      act(flow, std::to_string(event.index()));
      if (event.index() == 1) return 0;
      if (event.index() == 2) act(flow, "receipt " + std::to_string(std::get<receipt>(event).number));
    }
  };
  start();
  node.await(client.signal("w", receipt{8}));
  node.await(client.signal("w", change{}));
  approve();
  EXPECT_EQ(result(), 0);
  EXPECT_THAT(effects, ElementsAre("2", "receipt 8", "0", "3", "1"));
}

TEST_P(workflow_waiting, first_of_ends_with_a_cancellation) {
  code = [&](workflow& flow, const order&) {
    flow.on_failure([&] { act(flow, "undo"); });
    return static_cast<int>(
        flow.first_of(on_signal<approval>(), on_timer(std::chrono::hours::max())).index());
  };
  start();
  EXPECT_EQ(status().state, workflow_state::waiting);
  node.await(client.cancel("w"));
  EXPECT_EQ(status().state, workflow_state::cancelled);
  EXPECT_THAT(effects, ElementsAre("undo"));
}

TEST_P(workflow_waiting, a_pool_keeps_its_slots_busy_and_returns_the_results_in_order) {
  int running = 0, most = 0, calls = 0;
  code = [&](workflow& flow, const order&) {
    const auto squares = flow.parallel_for(numbers_below(31), 4, [&](int number) {
      return step_task("square", [&, number] {
        ++calls;
        most = std::max(most, ++running);
        return wait_for(number == 0 ? 2500ms : 200ms).then([&, number] {
          --running;
          return number * number;
        });
      });
    });
    flow.sleep(10ms);
    for (int number = 0; number < 31; ++number)
      if (squares.at(number) != number * number) return -1;
    return 1;
  };
  const auto started = cluster.elapsed();
  start();
  EXPECT_EQ(result(), 1);
  EXPECT_LT(cluster.elapsed() - started, 3s) << "the slow task holds up only its own slot";
  EXPECT_EQ(most, 4);
  EXPECT_EQ(calls, 31);
}

TEST_P(workflow_waiting, a_pool_runs_thousands_of_tasks_in_a_short_journal) {
  const int count = sized(1100, 10'000);
  int calls = 0;
  code = [&](workflow& flow, const order& input) {
    if (input.number > 0) return input.number;
    flow.parallel_for(numbers_below(count), 64, [&](int) { return step_task("count", [&] { ++calls; }); });
    const auto results =
        flow.parallel_for(numbers_below(40), 7, [](int number) { return child_task(order{number + 1}); });
    return std::accumulate(results.begin(), results.end(), 0);
  };
  start(0);
  EXPECT_EQ(result(), 820);
  EXPECT_EQ(calls, count);
  EXPECT_EQ(status().journal.size(), 71U);
}

TEST_P(workflow_waiting, a_failure_stops_a_pool_and_undoes_exactly_the_tasks_that_succeeded) {
  std::multiset<int> booked;
  code = [&](workflow& flow, const order&) {
    flow.parallel_for(numbers_below(500), 3, [&](int number) {
      const auto book = [&, number] {
        if (number == 7) throw workflow_failed{"sold out"};
        booked.insert(number);
        return wait_for(number == 6 ? 1s : 10ms);
      };
      return step_task("book", book).undone_by([&, number] {
        flow.step("undo", [&] { effects.push_back(booked.erase(number) == 1 ? "undone" : "wrong"); });
      });
    });
    return 0;
  };
  start();
  EXPECT_THAT(status(5s).problem, HasSubstr("sold out"));
  EXPECT_THAT(booked, IsEmpty());
  EXPECT_THAT(effects, testing::AllOf(testing::Each("undone"),
                                      testing::SizeIs(testing::AllOf(testing::Ge(7U), testing::Le(9U)))));
}

TEST_P(workflow_waiting, a_pool_is_resumed_or_cancelled_without_repeating_a_task) {
  bool is_broken = true;
  std::multiset<int> sent;
  code = [&](workflow& flow, const order& input) {
    flow.parallel_for(numbers_below(input.number), is_broken ? 3 : 9, [&](int number) {
      return step_task("send", [&, number] {
        if (number == 7 && is_broken) throw workflow_failed{"no"};
        sent.insert(number);
        return wait_for(50ms);
      });
    });
    return 1;
  };
  start(20);
  EXPECT_EQ(status().state, workflow_state::failed);
  is_broken = false;
  EXPECT_TRUE(node.await(client.resume("w")));
  EXPECT_EQ(result(), 1);
  EXPECT_EQ(sent.size(), 20U);
  EXPECT_EQ(std::set(sent.begin(), sent.end()).size(), 20U);
  start(100'000, "endless");
  cluster.advance(300ms);
  node.await(client.cancel("endless"));
  EXPECT_EQ(status(1s, "endless").state, workflow_state::cancelled);
}

TEST_P(workflow_waiting, a_pool_pauses_before_a_task_with_invalid_options_and_can_be_cancelled) {
  code = [&](workflow& flow, const order&) {
    flow.on_failure([&] { act(flow, "undo"); });
    flow.parallel_for(numbers_below(4), 1, [&](int item) {
      return step_task("task", [this, item] { effects.push_back(std::to_string(item)); },
                       {.attempts = item == 2 ? 0U : 1U});
    });
    return 0;
  };
  start();
  EXPECT_THAT(status().pause_reason, HasSubstr("attempts is 0"));
  node.await(client.cancel("w"));
  EXPECT_EQ(status().state, workflow_state::cancelled);
  EXPECT_THAT(effects, ElementsAre("0", "1", "undo"));
}

TEST_P(workflow_waiting, a_pool_with_too_many_compensations_fails_before_its_first_task) {
  code = [&](workflow& flow, const order&) {
    flow.parallel_for(numbers_below(1001), 8, [&](int) {
      return step_task("task", [this] { effects.emplace_back("task"); }).undone_by([] {});
    });
    return 0;
  };
  start();
  EXPECT_THAT(status().problem, HasSubstr("only the first 1000 items"));
  EXPECT_THAT(effects, IsEmpty());
}

TEST_P(workflow_waiting, a_step_that_starts_again_after_a_cancellation_has_a_stopped_token) {
  std::uint32_t worker = 0;
  code = [&](workflow& flow, const order&) {
    flow.step("long", [&] {
      worker = flow.names().node();
      return wait_for(flow.stop_token().stop_requested() ? 0s : 200s);
    });
    return 0;
  };
  start();
  cluster.advance(1s);
  cluster.kill(worker);
  cluster.node(worker % 3 + 1).start(workflow_client{cluster.node(worker % 3 + 1).services()}.cancel("w"));
  const auto read = [](const services& names) { return workflow_client{names}.status("w", 20s); };
  EXPECT_EQ(cluster.await_with_retries(read).state, workflow_state::cancelled);
}

TEST_P(workflow_waiting, mistakes_with_a_pool_are_named) {
  int count = 9;
  code = [&](workflow& flow, const order& input) {
    flow.parallel_for(
        numbers_below(input.number == 3 ? 99 : count), input.number == 0 ? 65 : 2, [&](int number) {
          if (input.number == 1 && number == 4) throw std::out_of_range{"no such item"};
          if (input.number == 2) flow.sleep(1s);
          return step_task("large", [&] { return std::string(input.number == 3 ? 9000 : 1, 'x'); });
        });
    return flow.wait_for<approval>().value;
  };
  int number = 0;
  for (const auto* text :
       {"expected 1 to 64", "no such item", "must only create a task", "have filled the journal"}) {
    start(number++, text);
    const auto record = status(1s, text);
    EXPECT_THAT(record.problem + record.pause_reason, HasSubstr(text));
  }
  start(4);
  status();
  ++count;
  approve();
  EXPECT_THAT(status().pause_reason, HasSubstr("parallel_for() of 10 items"));
}

TEST_P(workflow_waiting, the_token_of_a_step_is_stopped_by_a_timeout_or_a_cancellation) {
  // Other nodes take the steps over while the cluster stops, after this function has returned.
  const auto tokens = std::make_shared<std::map<std::string, std::stop_token>>();
  code = [tokens](workflow& flow, const order& input) {
    const auto work = [&] {
      tokens->emplace(flow.id(), flow.stop_token());
      return wait_for(20s);
    };
    flow.step("work", work, {.timeout = std::chrono::seconds{input.number}});
    return 0;
  };
  start(2, "timed out");
  for (const auto* id : {"cancelled", "forced", "healthy"}) start(60, id);
  cluster.advance(1500ms);
  EXPECT_FALSE(tokens->at("timed out").stop_requested());
  node.await(when_all(client.cancel("cancelled"), client.force_cancel("forced")));
  cluster.advance(1500ms);
  for (const auto& [id, token] : *tokens) EXPECT_EQ(token.stop_requested(), id != "healthy") << id;
}

INSTANTIATE_TEST_SUITE_P(partitions, workflow_waiting, testing::Values(0, 4));

using pool_faults = with_partitions;

TEST_P(pool_faults, each_call_takes_effect_once_or_is_undone) {
  const auto pay_all = [](workflow& flow, const order& input) {
    flow.parallel_for(numbers_below(24), 5, [&](int number) {
      const auto key = flow.keyed("account")[flow.id() + std::to_string(number % 3)];
      return call_task(key, change{number == input.number ? -9999 : 1}).undone_by([&flow, key] {
        flow.call(key, change{-1});
      });
    });
    return static_cast<int>(flow.first_of(on_signal<approval>(), on_timer(100ms)).index());
  };
  explore({.seeds = sized(2u, 40u)}, [&] {
    skewed_cluster cluster{workflow_application(pay_all), {.partitions = GetParam()}};
    const auto finish = [&](const std::string& id, int failing) {
      cluster.await_with_retries(
          [&](const services& names) { return workflow_client{names}.start(id, order{failing}); });
      return cluster
          .await_with_retries([&](const services& names) { return workflow_client{names}.status(id, 50s); })
          .state;
    };
    cluster.under_faults(
        [&] {
          finish("good", -1);
          finish("bad", 17);
        },
        short_or_long_faults());
    EXPECT_EQ(finish("good", -1), workflow_state::completed);
    EXPECT_EQ(finish("bad", 17), workflow_state::failed);
    for (const auto* number : {"0", "1", "2"}) {
      EXPECT_EQ(look_at(cluster, std::string{"good"} + number).balance, 108);
      EXPECT_EQ(look_at(cluster, std::string{"bad"} + number).balance, 100);
    }
  });
}

INSTANTIATE_TEST_SUITE_P(partitions, pool_faults, testing::Values(0, 4));

}  // namespace
}  // namespace bank
