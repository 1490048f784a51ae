// SPDX-License-Identifier: BSD-3-Clause
// Goal: whatever bulwark repeats stops after five crashes, operators can retry or discard it, and other work
// goes on.
// Method: a handler marks its node, and the test kills that node before it takes another turn.
#include "bank_cluster.hpp"
#include "bulwark/parts/reminder_admin.hpp"
#include "parts/outbox_admin.hpp"

namespace bank {
namespace {

struct poison {
  bool is_deadly = true;
  bool throws = false;
  bool asks_ended_actor = false;
  std::uint32_t victim = 0;
};

later<int> ask_ended_actor(caf::actor_system& system) {
  return wait_for(10ms).then([ended = system.spawn([] {})] { return ask(ended, 1s, append{}); });
}

/// The value 13 is the bad one. `approval` asks "bomb" from a reminder.
caf::behavior fragile(keyed_actor<account>* self, const services& names, poison* bad) {
  const auto key_of = [names](const std::string& key) { return names.keyed("fragile")[key]; };
  return handlers(
      self,
      [=](const append& request) -> later<int> {
        if (bad->asks_ended_actor) return ask_ended_actor(self->home_system());
        if (request.value == 13 && bad->throws) throw std::runtime_error{"cannot"};
        if (request.value == 13 && bad->is_deadly) bad->victim = names.node();
        self->kept().log.push_back(request.value);
        return 0;
      },
      [=](const relay& request) { self->send_when_saved(key_of(request.to), append{request.value}); },
      [=](const approval& target) {
        self->kept().balance = target.value;
        self->remind("ask", 10ms);
      },
      [=](const reminder&) {
        return ask(key_of(std::to_string(self->kept().balance)), 5s, append{13}).then([](int) {});
      },
      [=](look) { return self->kept(); });
}

struct crashing_handlers : with_partitions {
  poison bad;
  std::string workflow_target;
  std::function<later<int>(const services&)> flaky_step;
  skewed_cluster cluster{make_application(), {.partitions = GetParam()}};

  application make_application() {
    auto app = workflow_application([this](workflow& flow, const order& input) {
      if (input.number == 1)
        return flow.step("flaky", [&] { return flaky_step(flow.names()); },
                         {.attempts = 100, .delays = {.initial = 3s, .max = 3s}});
      return flow.call(flow.keyed("fragile")[workflow_target], append{13});
    });
    app.parts.push_back(consensus::keyed_part("fragile", [this](const services& names) {
      return keyed_kind_of("fragile", {}, fragile, names, &bad);
    }));
    const auto states = with_parts_taken_in(app).states;
    app.parts.push_back(outbox_admin(states));
    app.parts.push_back(reminder_admin(states));
    return app;
  }

  /// Returns a key on this node. Keys from the same `shard` always move together.
  std::string key_on(std::uint32_t node, std::optional<std::uint32_t> shard = {}, int first = 0) {
    for (int number = first;; ++number)
      if (auto key = std::to_string(number);
          (!shard || consensus::keys::shard_of(key) == *shard) && cluster.host_of("fragile", key) == node)
        return key;
  }

  /// One actor sends all the values, so that they stay in order.
  void post(const std::string& sender, const std::vector<int>& values, const std::string& receiver) {
    const auto key = cluster.node(1).services().keyed("fragile")[sender];
    std::vector<later<done>> requests;
    requests.reserve(values.size());
    for (const int value : values) requests.push_back(ask(key, 10s, relay{value, receiver}));
    cluster.node(1).start(when_all(requests));
  }

  /// Returns how many nodes die before there is a long pause.
  int count_crashes(duration pause = 25s) {
    int crashes = 0;
    for (; crashes < 12 && cluster.run_until([&] { return bad.victim != 0; }, pause); ++crashes) {
      const auto victim = std::exchange(bad.victim, 0);
      cluster.kill(victim);
      cluster.advance(300ms);
      cluster.restart(victim);
    }
    return crashes;
  }

  std::vector<int> log_of(const std::string& key) {
    return cluster
        .await_with_retries(
            [&](const services& names) { return ask(names.keyed("fragile")[key], 10s, look{}); })
        .log;
  }

  nlohmann::json outbox() { return ask_admin(cluster, "bulwark.outbox", {{"action", "list"}})["messages"]; }

  std::string steer(const std::string& action, const nlohmann::json& message) {
    return ask_admin(cluster, "bulwark.outbox",
                     {{"action", action},
                      {"service", message["service"]},
                      {"key", message["key"]},
                      {"id", message["id"]}})
        .dump();
  }
};

TEST_P(crashing_handlers, a_message_that_kills_another_node_is_dead_lettered_and_can_be_retried) {
  const auto sender = key_on(1), receiver = key_on(2), neighbour = key_on(1, {}, 1000);
  post(sender, {13, 1}, receiver);
  post(sender, {2}, neighbour);
  post(neighbour, {3}, receiver);
  EXPECT_EQ(count_crashes(), 5);
  EXPECT_THAT(log_of(neighbour), ElementsAre(2));
  EXPECT_THAT(log_of(receiver), ElementsAre(3)) << "the sender's later message keeps its place";
  EXPECT_THAT(warnings_of(cluster.node(cluster.host_of("fragile", sender))),
              HasSubstr("are dead-lettered (1 in all)"));
  const auto listed = outbox();
  ASSERT_EQ(listed.size(), 1U);
  EXPECT_EQ(listed[0]["state"], "dead-lettered");
  EXPECT_EQ(listed[0]["receiver"], "fragile/" + receiver);
  EXPECT_EQ(listed[0]["behind"], 1);
  bad.is_deadly = false;
  EXPECT_EQ(steer("retry", listed[0]), R"({"changed":1})");
  expect_no_locks_or_messages(cluster);
  EXPECT_THAT(log_of(receiver), ElementsAre(3, 13, 1));
  EXPECT_THAT(steer("retry", listed[0]), HasSubstr("has no message"));
}

TEST_P(crashing_handlers, a_message_that_kills_its_sender_is_dead_lettered_and_can_be_discarded) {
  const auto sender = key_on(2), receiver = key_on(2, consensus::keys::shard_of(sender), 1000);
  post(sender, {1, 13, 2}, receiver);
  EXPECT_EQ(count_crashes(), 5);
  cluster.restart(cluster.host_of("fragile", sender));
  EXPECT_EQ(count_crashes(10s), 0) << "it stays dead-lettered";
  EXPECT_EQ(steer("discard", outbox().at(0)), R"({"changed":1})");
  expect_no_locks_or_messages(cluster);
  EXPECT_THAT(log_of(receiver), ElementsAre(1, 2));
}

TEST_P(crashing_handlers, a_receiver_that_throws_neither_counts_as_a_crash_nor_blocks_other_receivers) {
  bad.throws = true;
  const auto sender = cluster.node(1).services().keyed("fragile")["sender"];
  int accepted = 0;
  while (accepted < 2000 && cluster.try_call(sender, relay{accepted == 0 ? 13 : 1, "broken"})) ++accepted;
  EXPECT_THAT(accepted, testing::AllOf(testing::Gt(700), testing::Lt(1000)));
  for (int value = 0; value < 3; ++value) cluster.call(sender, relay{value, "healthy"});
  cluster.advance(1s);
  EXPECT_THAT(log_of("healthy"), ElementsAre(0, 1, 2));
  for (int restart = 0; restart < 6; ++restart) {
    cluster.restart(cluster.host_of("fragile", "sender"));
    log_of("sender");
    cluster.advance(500ms);
  }
  const auto listed = outbox().at(0);
  EXPECT_EQ(listed["state"], "pending");
  EXPECT_EQ(steer("discard_all", listed), R"({"changed":)" + std::to_string(accepted) + '}');
  expect_no_locks_or_messages(cluster);
  EXPECT_THAT(log_of("broken"), IsEmpty());
}

TEST_P(crashing_handlers, the_call_of_a_workflow_pauses_it_until_it_is_resumed) {
  workflow_target = key_on(2);
  const auto on_any_node = [&](auto task) {
    return cluster.await_with_retries([&](const services& names) { return task(workflow_client{names}); });
  };
  cluster.node(1).start(workflow_client{cluster.node(1).services()}.start("w", order{}));
  EXPECT_THAT(count_crashes(), testing::AllOf(testing::Ge(5), testing::Le(9)));
  const auto paused = on_any_node([](const auto& client) { return client.status("w"); });
  EXPECT_EQ(paused.state, workflow_state::paused);
  EXPECT_THAT(paused.pause_reason, testing::ContainsRegex("crashed (a|its) node 5 times"));
  bad.is_deadly = false;
  EXPECT_TRUE(on_any_node([](const auto& client) { return client.resume("w"); }));
  on_any_node([](const auto& client) { return client.template result<order>("w", 20s); });
  EXPECT_THAT(log_of(workflow_target), ElementsAre(13));
}

TEST_P(crashing_handlers, an_actor_that_has_ended_does_not_count_as_a_lost_node) {
  bad.asks_ended_actor = true;
  post("sender", {1}, "receiver");
  const auto node = cluster.node(1);
  flaky_step = [](const services& names) { return ask(names.keyed("fragile")["other"], 5s, append{}); };
  node.await(workflow_client{node.services()}.start("w", order{1}));
  cluster.advance(30s);
  EXPECT_GT(node.await(workflow_client{node.services()}.status("w")).journal.at(0).failures, 6U);
  const auto listed = outbox().at(0);
  EXPECT_EQ(listed["state"], "pending");
  EXPECT_EQ(listed["value"].dump(), R"({"value":1})");
}

TEST(workflow_crashes, are_counted_only_while_no_attempt_ends_otherwise) {
  using enum consensus::attempt_failure;
  workflow_record record{.journal = {{.number = 1}}};
  std::vector<int> counts;
  for (const auto failure : {node_lost, not_handled, node_lost, handled, node_lost}) {
    apply_result(record,
                 {.number = 1, .state = consensus::workflows::entry_state::pending, .failure = failure}, 0);
    counts.push_back(record.journal[0].crashes);
  }
  EXPECT_THAT(counts, ElementsAre(1, 1, 2, 0, 1));
}

TEST_P(crashing_handlers, a_transaction_gives_up_after_two_crashes) {
  const auto& names = cluster.node(1).services();
  const auto key = names.keyed("fragile")[key_on(2)];
  const auto call = cluster.node(1).start(
      transact(names, "bad", {key},
               [key](const transaction& current) { return current.ask(key, append{13}); }, {.timeout = 50s}));
  EXPECT_LE(count_crashes(15s), 2);
  EXPECT_TRUE(call->error);
}

TEST_P(crashing_handlers, a_reminder_that_kills_another_node_is_dead_lettered) {
  const auto target = std::stoi(key_on(2));
  cluster.start(cluster.node(1).services().keyed("fragile")[key_on(1)], approval{target});
  EXPECT_THAT(count_crashes(60s), testing::AllOf(testing::Ge(5), testing::Le(6)));
  EXPECT_EQ(ask_admin(cluster, "reminder", {{"action", "list"}})["reminders"].size(), 1U);
}

INSTANTIATE_TEST_SUITE_P(partitions, crashing_handlers, testing::Values(0, 4));

}  // namespace
}  // namespace bank
