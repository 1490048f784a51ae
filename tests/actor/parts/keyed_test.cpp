// SPDX-License-Identifier: BSD-3-Clause
// Goal: a key has one actor at a time, keeps what it has acknowledged, and loses no request when it moves.
// Method: the real hosts, actors and table of up to three nodes in virtual time.
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/handlers.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/stable_ref.hpp"
#include "bulwark/consensus/keyed_service.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "virtual_nodes.hpp"

namespace tallies {

struct tally {
  int value = 0;
  std::string ballast{};
};
BULWARK_FIELDS(tally)

struct raise {
  using answer = int;
  int by = 1;
  std::chrono::milliseconds takes{};
  bool fails = false;
  std::uint32_t ballast = 0;
};
struct raise_later {
  std::chrono::milliseconds after{};  ///< Zero cancels the reminder.
};

}  // namespace tallies

BULWARK_MESSAGES(tallies, 1400, raise, raise_later)

namespace bulwark::test {
namespace {

using namespace std::chrono_literals;
using tallies::raise;
namespace keys = consensus::keys;

/// The state that the actors share with the test: records of their activity, and the faults to inject.
struct tally_probe {
  int alive = 0;
  int started = 0;
  std::map<std::string, std::uint64_t> tokens;
  bool reminders_fail = false;
  bool reminders_return_errors = false;
  int reminders_to_chain = 0;
  std::vector<instant> reminded_at;
};

caf::behavior tallying(keyed_actor<tallies::tally>* self, tally_probe* probe) {
  ++probe->alive;
  ++probe->started;
  self->attach_functor([probe](const caf::error&) { --probe->alive; });
  return handlers(
      self,
      [=](const raise& request) {
        EXPECT_GE(self->token(), std::exchange(probe->tokens[self->key()], self->token()))
            << "a later one was at work";
        const int before = self->kept().value;
        self->kept().ballast.resize(request.ballast);
        if (request.fails) {
          self->kept().value = -1;
          throw std::runtime_error{"bad luck"};
        }
        return wait_for(request.takes).then([=] { return self->kept().value = before + request.by; });
      },
      [=](tallies::raise_later request) {
        if (request.after > 0ms) {
          self->remind("raise", request.after);
        } else {
          self->forget_reminder("raise");
        }
      },
      [=](int by) {
        self->kept().value += by;
        return caf::make_error(service_error::overloaded);
      },
      [=](const reminder&) -> later<done> {
        probe->reminded_at.push_back(self->clock().now());
        if (probe->reminders_fail) throw std::runtime_error{"not now"};
        self->kept().value += 100;
        if (probe->reminders_return_errors) return caf::make_error(service_error::overloaded);
        if (probe->reminders_to_chain-- > 0) self->remind("raise", 0s);
        return done{};
      });
}

class keyed_test : public virtual_nodes<keys::replicated_table> {
 protected:
  ~keyed_test() override { stop_all(); }

  void start_node(std::uint32_t node) {
    auto host = consensus::key_host_child(ties(node), keyed_kind_of("tally", rules, tallying, &probe),
                                          [this](std::uint32_t other) { return hosts.at(other); });
    host.ref = hosts[node] = make_stable_ref(world.system());
    start(node, std::move(host));
  }
  later<int> raise_at(std::uint32_t node, const std::string& key, raise request = {}) {
    return ask(keyed_ref{hosts.at(node)}[key], 30s, request);
  }
  void remind(std::chrono::milliseconds after) {
    ASSERT_TRUE(await(ask(keyed_ref{hosts.at(1)}["k"], 5s, tallies::raise_later{after})).value);
  }
  std::map<std::uint32_t, std::uint32_t> shards() {
    std::map<std::uint32_t, std::uint32_t> by_node;
    const auto counts = await(ask(state, 1s, keys::count{}));
    for (const auto& host : counts.value->hosts) by_node[host.node] = host.shards;
    return by_node;
  }

  /// Keeps raising 40 keys through each of `nodes` for `length`, without waiting for the replies.
  void load(const std::vector<std::uint32_t>& nodes, duration length) {
    for (const auto end = world.now() + length; world.now() < end; world.advance(130ms))
      for (const auto node : nodes)
        for (int key = 0; key < 40; ++key)
          sent[std::to_string(key)].push_back(
              testkit::started(world.system(), raise_at(node, std::to_string(key), {1, 7ms})));
  }
  /// Returns the number of failed requests.
  int expect_each_acknowledged_once(std::uint32_t node) {
    world.advance(40s);
    int failed = 0;
    for (const auto& [key, replies] : sent) {
      std::set<int> values;
      int in_doubt = 0;
      for (const auto& reply : replies) {
        EXPECT_TRUE(!reply->value || values.insert(*reply->value).second)
            << key << ": two were told the same";
        failed += reply->value ? 0 : 1;
        in_doubt += reply->error && outcome_of(*reply->error) == request_outcome::unknown ? 1 : 0;
      }
      const auto known = static_cast<int>(values.size());
      EXPECT_THAT(await(raise_at(node, key, {0})).value.value(),
                  testing::AllOf(testing::Ge(known), testing::Le(known + in_doubt)));
    }
    return failed;
  }

  keyed_options rules{.idle = 5s};
  tally_probe probe;
  std::map<std::uint32_t, caf::actor> hosts;
  std::map<std::string, std::vector<std::shared_ptr<const testkit::reply<int>>>> sent;
};

TEST_F(keyed_test, starts_with_its_first_message_stops_when_idle_and_finds_its_state_again) {
  start_node(1);
  EXPECT_EQ(probe.alive, 0);
  EXPECT_EQ(await(raise_at(1, "k")).value, 1);
  EXPECT_EQ(await(raise_at(1, "k")).value, 2);
  EXPECT_EQ(await(raise_at(1, "other", {0})).value, 0);
  EXPECT_EQ(probe.started, 2);
  world.advance(6s);
  EXPECT_EQ(probe.alive, 0);
  EXPECT_EQ(await(raise_at(1, "k")).value, 3);
  EXPECT_EQ(await(ask(state, 1s, keys::count{})).value->hosts.at(0).keys, 1u)
      << "to be looked at takes no room";
}

TEST_F(keyed_test, takes_one_message_at_a_time_also_while_a_handler_waits) {
  start_node(1);
  EXPECT_THAT(await(when_all(std::vector{raise_at(1, "k", {1, 1s}), raise_at(1, "k"), raise_at(1, "k")}))
                  .value.value(),
              testing::ElementsAre(1, 2, 3));
}

TEST_F(keyed_test, answers_only_once_its_state_is_saved) {
  start_node(1);
  await(raise_at(1, "k"));
  cut_off = {1};
  const auto changed = testkit::started(world.system(), raise_at(1, "k"));
  const auto read = testkit::started(world.system(), raise_at(1, "k", {0}));
  world.advance(2s);
  EXPECT_TRUE(changed->pending() && read->pending());
  cut_off = {};
  world.advance(2s);
  EXPECT_EQ(changed->value, 2);
  EXPECT_EQ(read->value, 2);
}

TEST_F(keyed_test, goes_on_from_its_last_answer_after_a_crash_a_hang_or_a_state_that_is_too_large) {
  start_node(1);
  await(raise_at(1, "k"));
  EXPECT_THAT(error_text(*await(raise_at(1, "k", {.fails = true})).error), testing::HasSubstr("bad luck"));
  EXPECT_EQ(*await(raise_at(1, "k", {1, 1h})).error, service_error::hung);
  EXPECT_THAT(error_text(*await(raise_at(1, "k", {.ballast = 1 << 20})).error),
              testing::HasSubstr("at most 262144"));
  EXPECT_EQ(await(raise_at(1, "k")).value, 2);
}

TEST_F(keyed_test, a_message_that_has_changed_the_state_is_not_called_not_done) {
  start_node(1);
  EXPECT_EQ(*await(ask(keyed_ref{hosts.at(1)}["k"], 5s, 0)).error, service_error::overloaded);
  EXPECT_EQ(*await(ask(keyed_ref{hosts.at(1)}["k"], 5s, 1)).error, service_error::partly_done);
}

TEST_F(keyed_test, takes_no_step_for_an_asker_that_waits_no_longer) {
  start_node(1);
  const auto impatient = [this](raise request) { return ask(keyed_ref{hosts.at(1)}["k"], 1s, request); };
  await(when_all(impatient({1, 2s}), impatient({})).otherwise([](const caf::error&) {
    return wait_for(5s).then([] { return std::tuple{0, 0}; });
  }));
  EXPECT_EQ(await(raise_at(1, "k", {0})).value, 0);
}

TEST_F(keyed_test, refuses_what_is_beyond_its_bounds) {
  rules.waiting_for_key_max = 1;
  rules.awake_max = 2;
  start_node(1);
  EXPECT_EQ(*await(raise_at(1, "")).error, caf::sec::invalid_argument);
  for (const auto* key : {"a", "b", "c", "k"}) await(raise_at(1, key));
  world.advance(100ms);
  EXPECT_EQ(probe.alive, 2);
  for (int left = 2; left > 0; --left) testkit::started(world.system(), raise_at(1, "k", {1, 1s}));
  EXPECT_EQ(*await(raise_at(1, "k")).error, service_error::overloaded);
  world.advance(3s);
}

TEST_F(keyed_test, crashed_actors_do_not_count_as_awake) {
  rules.awake_max = 1;
  start_node(1);
  await(raise_at(1, "k", {.fails = true}));
  await(raise_at(1, "k"));
  world.advance(1s);
  EXPECT_EQ(probe.alive, 1);
}

TEST_F(keyed_test, a_named_request_is_handled_once_wherever_it_is_repeated) {
  start_node(1);
  const auto once = [this](std::uint32_t node, const std::string& name, int by) {
    return ask_once(keyed_ref{hosts.at(node)}["k"], 30s, name, raise{by});
  };
  EXPECT_THAT(await(when_all(std::vector{once(1, "a", 1), once(1, "a", 1), once(1, "b", -1)})).value.value(),
              testing::ElementsAre(1, 1, 0));
  stop(1);
  start_node(2);
  EXPECT_EQ(await(once(2, "a", 1)).value, 1);
  EXPECT_EQ(await(raise_at(2, "k", {0})).value, 0);
  EXPECT_EQ(*await(once(2, "", 1)).error, caf::sec::invalid_argument);
  stop(2);
  world.advance(24h);
  start_node(3);
  world.advance(2s);
  EXPECT_EQ(await(ask(state, 1s, keys::count{})).value->bytes, 0u)
      << "its answers are forgotten, and so is the key";
}

TEST_F(keyed_test, a_reminder_outlives_its_actor_and_its_node_and_comes_once) {
  start_node(1);
  remind(2min);
  stop(1);
  start_node(2);
  world.advance(110s);
  EXPECT_EQ(probe.started, 1);
  world.advance(1min);
  EXPECT_EQ(await(raise_at(2, "k", {0})).value, 100);
}

TEST_F(keyed_test, a_reminder_can_be_forgotten_and_comes_again_if_its_handler_fails) {
  start_node(1);
  remind(1s);
  remind(0s);
  world.advance(3s);
  probe.reminders_fail = true;
  remind(1s);
  world.advance(3s);
  probe.reminders_fail = false;
  EXPECT_EQ(await(raise_at(1, "k", {0})).value, 0);
  world.advance(20s);
  EXPECT_EQ(await(raise_at(1, "k", {0})).value, 100);
}

TEST_F(keyed_test, loses_no_request_while_nodes_join_and_drain) {
  start_node(1);
  load({1}, 500ms);
  start_node(2);
  start_node(3);
  load({1, 2, 3}, 1500ms);
  EXPECT_THAT(shards(), testing::Each(testing::Pair(testing::_, testing::AnyOf(21, 22))));
  draining = {1};
  load({2, 3}, 2s);
  EXPECT_FALSE(holds_drain(1));
  EXPECT_FALSE(shards().contains(1));
  stop(1);
  load({2, 3}, 500ms);
  EXPECT_EQ(expect_each_acknowledged_once(2), 0);
}

TEST_F(keyed_test, a_node_that_is_cut_off_stops_before_others_begin) {
  for (const std::uint32_t node : {1, 2, 3}) start_node(node);
  for (const std::uint32_t node : {1, 2}) {
    world.shuffle(node);
    load({1, 2, 3}, 500ms);
    cut_off = {node};
    load({1, 2, 3}, 5s);
    EXPECT_FALSE(shards().contains(node));
    cut_off = {};
    world.advance(5s);
  }
  testkit::crash(*trees[3] / "host");
  load({1, 2, 3}, 500ms);
  EXPECT_GT(expect_each_acknowledged_once(1), 0);
  EXPECT_EQ(shards().size(), 3u);
}

TEST_F(keyed_test, a_reminder_that_returns_an_error_is_rolled_back_and_retried_with_backoff) {
  start_node(1);
  probe.reminders_return_errors = true;
  remind(1s);
  world.advance(50s);
  ASSERT_EQ(probe.reminded_at.size(), 4u) << "the delays are about 5, 10 and 20 seconds";
  EXPECT_GT(probe.reminded_at[3] - probe.reminded_at[2], 15s);
  probe.reminders_return_errors = false;
  world.advance(1min);
  EXPECT_EQ(await(raise_at(1, "k", {0})).value, 100);

  probe.reminded_at.clear();
  probe.reminders_return_errors = true;
  remind(1s);
  world.advance(9s);
  EXPECT_EQ(probe.reminded_at.size(), 2u) << "a new reminder starts with the shortest delay";
}

TEST_F(keyed_test, a_reminder_that_is_due_soon_does_not_wait_for_the_lease_renewal) {
  start_node(1);
  await(raise_at(1, "k"));
  probe.reminders_to_chain = 3;
  const auto start = world.now();
  remind(120ms);
  world.advance(3s);
  ASSERT_EQ(probe.reminded_at.size(), 4u);
  EXPECT_GE(probe.reminded_at.front() - start, 119ms);
  EXPECT_LE(probe.reminded_at.back() - start, 130ms);
}

TEST_F(keyed_test, a_state_that_is_too_large_has_a_known_outcome) {
  start_node(1);
  EXPECT_EQ(outcome_of(*await(raise_at(1, "k", {.ballast = 1 << 20})).error), request_outcome::refused);
}

}  // namespace
}  // namespace bulwark::test
