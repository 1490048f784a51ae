// SPDX-License-Identifier: BSD-3-Clause
// Goal: retries apply once, call cycles are named, and a reminder that crashes its node is found.
// Method: the real hosts, actors and table of three nodes in virtual time. The last test is a seeded
// simulation against a reference model.
#include "keyed_accounts.hpp"

#include "bulwark/actors/core/random.hpp"
#include "tier.hpp"

namespace bulwark::test::banking {

TEST_F(keyed_accounts_test, a_request_is_remembered_by_time_however_many_follow) {
  options.request_retention = 30s;
  start_nodes(3);
  for (int request = 1; request <= 100; ++request) once(std::to_string(request));
  world.advance(28s);
  EXPECT_EQ(once("1").value, 1);
  world.advance(4s);
  EXPECT_EQ(once("1").value, 101);
}

TEST_F(keyed_accounts_test, large_answers_are_remembered_or_refused_without_effect) {
  start_nodes(1);
  std::vector<later<std::string>> requests;
  for (char id = 'a'; id <= 'z'; ++id)
    requests.push_back(ask_once(key("k"), 30s, {id}, accounts::statement{200'000}));
  const auto first = await(when_all(requests)).value.value();
  EXPECT_TRUE(await(when_all(requests)).value == first);
  EXPECT_EQ(outcome_of(*once("huge", accounts::statement{300'000}).error), request_outcome::refused);
  EXPECT_EQ(balance(), 26);
}

TEST_F(keyed_accounts_test, without_room_new_requests_are_refused_and_none_is_forgotten) {
  options.request_retention = 10s;
  options.request_bytes_max = 400;
  start_nodes(1);
  once("a");
  once("b");
  world.advance(2s);
  EXPECT_THAT(status(), HasSubstr("keyed_options::request_bytes_max"));
  once("c");
  EXPECT_EQ(*once("d").error, service_error::overloaded);
  EXPECT_EQ(once("a").value, 1);
  world.advance(13s);
  EXPECT_EQ(status(), "");
  EXPECT_EQ(once("d").value, 4);
}

TEST_F(keyed_accounts_test, the_size_limit_is_configurable_and_announced) {
  options.bytes_max = 200;
  start_nodes(1);
  await(ask(key("a"), 5s, deposit{}));
  world.advance(2s);
  EXPECT_THAT(status(), HasSubstr("keyed_options::bytes_max"));
  await(ask(key("b"), 5s, deposit{}));
  EXPECT_THAT(error_text(*await(ask(key("c"), 5s, deposit{})).error), HasSubstr("is full; delete keys"));
  EXPECT_EQ(await(ask(key("a"), 5s, deposit{})).value, 2);
}

TEST_F(keyed_accounts_test, an_error_is_remembered_if_the_state_has_changed) {
  start_nodes(3);
  const auto first = *once("changes", deposit{5, true}).error;
  world.advance(3s);
  EXPECT_EQ(error_text(*once("changes", deposit{5, true}).error), error_text(first));
  EXPECT_TRUE(once("changes nothing", deposit{0, true}).error);
  EXPECT_EQ(once("changes nothing").value, 6);
}

TEST_F(keyed_accounts_test, an_idempotency_key_of_another_message_is_refused) {
  start_nodes(1);
  once("a");
  EXPECT_THAT(error_text(*once("a", accounts::pass_on{}).error),
              HasSubstr("already used for a message type other than"));
}

TEST_F(keyed_accounts_test, a_call_cycle_is_named_long_before_any_timeout) {
  start_nodes(3);
  const auto pass = [this](const std::string& route) {
    return testkit::started(world.system(),
                            ask(key(route.substr(0, 1)), 30s, accounts::pass_on{route.substr(1)}));
  };
  const auto itself = pass("aa"), ring = pass("bcdb"), forth = pass("ef"), back = pass("fe");
  const auto chain = {pass("ghi"), pass("hi"), pass("ij"), pass("ki")};
  world.advance(3s);
  EXPECT_THAT(error_text(itself->error.value()), HasSubstr("account/a -> account/a"));
  EXPECT_THAT(error_text(ring->error.value()), HasSubstr("account/b -> account/c -> account/d -> account/b"));
  ASSERT_NE(forth->value.has_value(), back->value.has_value()) << "one of the two gives way";
  EXPECT_THAT(error_text((forth->value ? back : forth)->error.value()), HasSubstr("account/e -> account/f"));
  for (const auto& reply : chain) EXPECT_TRUE(reply->value) << "waiting alone is no cycle";
}

TEST_F(keyed_accounts_test, only_the_reminder_that_crashes_its_host_is_dead_lettered) {
  start_nodes(1);
  for (const auto* name : {"a", "b", "z"}) await(ask(key(name), 5s, accounts::schedule{"slow"}));
  for (const auto* name : {"quick", "fatal"}) await(ask(key("k"), 5s, accounts::schedule{name}));
  world.advance(90s);
  ASSERT_EQ(shared.crashes.size(), 5u);
  EXPECT_GT(shared.crashes[4] - shared.crashes[3], 8s);
  for (const auto* name : {"a", "b", "k", "z"}) EXPECT_EQ(balance(name), 1) << name;
  EXPECT_THAT(status(), HasSubstr(R"("fatal" of the key "k")"));
  shared.is_fixed = true;
  await(ask(key("k"), 5s, consensus::key_control::revive_reminder{"fatal"}));
  world.advance(2s);
  EXPECT_EQ(balance(), 2);
}

class key_host_simulation : public keyed_accounts_test, public testing::WithParamInterface<int> {};

/// The model of a key is a counter: its requests get the numbers from 1 to their count, and repetitions get
/// the same again.
TEST_P(key_host_simulation, agrees_with_its_reference_model) {
  for (int round = 0; round < sized(1, 25) && !HasFailure(); ++round) {
    random_stream random(100 * GetParam() + round);
    if (round == 0) start_nodes(3);
    world.shuffle(random());
    const auto any_node = [&] { return static_cast<std::uint32_t>(1 + random.below(3)); };
    std::map<std::string, std::multimap<std::string, std::shared_ptr<const testkit::reply<int>>>> replies;
    for (int step = 0; step < 400; ++step) {
      const auto name = std::to_string(round) + '/' + std::to_string(random.below(4));
      const auto request = std::to_string(random.below(40));
      replies[name].emplace(
          request, testkit::started(world.system(), ask_once(key(name, any_node()), 4s, request, deposit{})));
      const auto fault = random.below(100);
      if (fault == 0) kill_now(shared.hosts.at(any_node()));
      if (fault == 1 || fault == 2) cut_off = {any_node()};
      if (fault == 3 || fault == 4) cut_off = {};
      if (fault == 5) replies_lost = {any_node()};
      if (fault == 6 || fault == 7) replies_lost = {};
      if (random.below(3) == 0) world.advance(random.below(500) * 1ms);
    }
    cut_off = replies_lost = {};
    world.advance(15s);
    for (const auto& [name, by_request] : replies) {
      std::map<int, std::string> request_by_number;
      for (const auto& [request, reply] : by_request) {
        const auto number = await(ask_once(key(name), 30s, request, deposit{})).value.value();
        EXPECT_EQ(reply->value.value_or(number), number);
        EXPECT_EQ(request_by_number.try_emplace(number, request).first->second, request);
      }
      EXPECT_EQ(balance(name), std::ssize(request_by_number));
    }
  }
}

INSTANTIATE_TEST_SUITE_P(seed, key_host_simulation, testing::Range(1, 5));

}  // namespace bulwark::test::banking
