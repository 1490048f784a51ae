// SPDX-License-Identifier: BSD-3-Clause
// Goal: a response that depends on other requests is one expression. Its errors, timeouts and retries follow
// the manual, and it never reports "not done" for a request that may have been executed.
// Method: requests go to a server that responds as each request specifies, in virtual time.
#include <gmock/gmock.h>

#include "bulwark/actors/core/limited_id.hpp"
#include "bulwark/actors/handlers.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/relay.hpp"
#include "bulwark/actors/remote_gate.hpp"
#include "bulwark/actors/router.hpp"
#include "bulwark/actors/service_fence.hpp"
#include "bulwark/testkit/deterministic_system.hpp"
#include "bulwark/testkit/enum_names.hpp"
#include "bulwark/testkit/started.hpp"

namespace counter_desk {

/// The server responds with `value` after `wait`. The first `failures` requests get `error` instead.
struct fetch {
  using answer = int;
  int value = 0;
  std::chrono::milliseconds wait{};
  int failures = 0;
  bulwark::service_error error = bulwark::service_error::overloaded;
};
struct poke {};
struct twice {
  using answer = std::string;
};

}  // namespace counter_desk

BULWARK_MESSAGES(counter_desk, 1200, fetch, poke, twice)

namespace bulwark {
namespace {

using namespace std::chrono_literals;
using counter_desk::fetch;

caf::behavior fetching(service_actor* self, int* request_count) {
  return handlers(
      self,
      [request_count](const fetch& request) -> later<int> {
        if (++*request_count <= request.failures) return caf::make_error(request.error);
        return wait_for(request.wait).then([request] { return request.value; });
      },
      [request_count](counter_desk::poke) {
        return wait_for(1ms).then([request_count] { ++*request_count; });
      });
}

caf::behavior fetching_twice(service_actor* self, const caf::actor& server, bool to_the_end) {
  return handlers(self, [=](counter_desk::twice) {
    const auto both = ask(server, 5s, fetch{1, 100ms})
                          .then([=](int first) { return ask(server, 5s, fetch{first + 1}); })
                          .then([](int second) { return std::to_string(second); });
    return to_the_end ? both.to_the_end() : both;
  });
}

caf::behavior passing_on(service_actor* self, const caf::actor& next, duration before) {
  return handlers(self, [=](counter_desk::twice request) {
    return wait_for(before).then([=] { return ask(next, 5s, request); });
  });
}

class later_test : public testing::Test {
 protected:
  ~later_test() override {
    for (const auto& actor : {server, middle}) kill_now(actor);
    world.drain();
  }

  later<int> get(fetch request, duration limit = 5s) const { return ask(server, limit, request); }

  template <class T>
  testkit::reply<T> run(const later<T>& task, duration length = 1min) {
    const auto response = testkit::started(world.system(), task);
    world.advance(length);
    return *response;
  }

  /// Spawns a requester, and kills it while `middle` waits for the first of its two responses.
  void ask_and_end(const caf::actor& target) {
    const auto asker = world.system().spawn(
        [](service_actor* self, const caf::actor& to) {
          self->request(to, 5s, counter_desk::twice{}).then([](const std::string&) {});
        },
        target);
    world.advance(50ms);
    kill_now(asker);
    world.advance(1s);
  }

  testkit::deterministic_system world;
  int request_count = 0;
  caf::actor server = world.system().spawn(fetching, &request_count);
  caf::actor middle = world.system().spawn(fetching_twice, server, false);
};

TEST_F(later_test, a_handler_answers_with_what_others_answer) {
  EXPECT_EQ(run(ask(middle, 5s, counter_desk::twice{})).value, "2");
}

TEST_F(later_test, nothing_is_sent_before_it_is_started_and_each_start_sends_anew) {
  const auto poke = ask(server, 1s, counter_desk::poke{});
  world.advance(1s);
  EXPECT_EQ(request_count, 0);
  EXPECT_TRUE(run(poke).value);
  EXPECT_TRUE(run(poke).value);
  EXPECT_EQ(request_count, 2);
}

TEST_F(later_test, an_error_skips_what_follows_and_may_be_made_up_for) {
  const auto failing = get({.failures = 9}).then([](int) -> int { throw std::logic_error{"not skipped"}; });
  EXPECT_EQ(*run(failing).error, service_error::overloaded);
  EXPECT_EQ(run(failing.otherwise([](const caf::error&) { return 7; })).value, 7);
}

TEST_F(later_test, a_name_that_is_not_found_and_an_answer_of_another_type_are_errors) {
  const caf::expected<caf::actor> nobody = caf::make_error(service_error::no_worker);
  EXPECT_EQ(*run(ask(nobody, 1s, fetch{})).error, service_error::no_worker);
  EXPECT_EQ(*run(ask<std::string>(server, 1s, fetch{})).error, caf::sec::unexpected_response);
}

TEST_F(later_test, the_asker_is_told_when_the_actor_in_the_middle_ends) {
  const auto response = testkit::started(world.system(), ask(middle, 5s, counter_desk::twice{}));
  world.advance(50ms);
  kill_now(middle);
  world.drain();
  EXPECT_EQ(outcome_of(response->error.value()), request_outcome::unknown);
}

TEST_F(later_test, no_further_step_is_taken_for_an_asker_that_has_ended) {
  ask_and_end(middle);
  EXPECT_EQ(request_count, 1);
  kill_now(std::exchange(middle, world.system().spawn(fetching_twice, server, true)));
  ask_and_end(middle);
  EXPECT_EQ(request_count, 3) << "unless it is to go to the end";
}

TEST_F(later_test, the_end_of_an_asker_reaches_those_who_were_asked_for_it) {
  const auto first = world.system().spawn(passing_on, middle, 0ms);
  ask_and_end(first);
  EXPECT_EQ(request_count, 1);
  kill_now(first);
}

TEST_F(later_test, a_limit_reaches_through_actors_routers_and_the_way_to_another_node) {
  const auto router = make_router(world.system(), "between");
  const auto fence = make_service_fence(world.system(), middle);
  const auto gate = make_remote_gate(world.system(), fence);
  add_worker(router, gate);
  const auto first = world.system().spawn(passing_on, router, 30ms);
  // The requester stays alive, so that only the timeout can stop the chain.
  const auto asking_within = [&](duration limit) {
    return ask(first, limit, counter_desk::twice{}).otherwise([](const caf::error&) {
      return wait_for(1s).then([] { return "late"; });
    });
  };
  EXPECT_EQ(run(asking_within(120ms)).value, "late");
  EXPECT_EQ(request_count, 1);
  EXPECT_EQ(run(asking_within(140ms)).value, "2");
  for (const auto& actor : {first, router}) kill_now(actor);
}

TEST_F(later_test, no_step_is_taken_for_a_request_that_was_given_up_before_it_was_handled) {
  std::vector<letter> held;
  const auto slow = make_relay(world.system(), [&](letter mail) { held.push_back(std::move(mail)); });
  run(ask(slow, 1s, counter_desk::twice{}).otherwise([](const caf::error&) {
    return wait_for(9s).then([] { return ""; });
  }),
      2s);
  post_letter(middle, held.at(0));
  world.advance(9s);
  EXPECT_EQ(request_count, 0);
}

TEST(limited_id, tells_a_limit_that_is_a_little_longer_and_keeps_the_number) {
  constexpr std::uint64_t number = 0xffffffff'007fff;
  for (duration limit = 1ns; limit < 24h * 366; limit += limit / 37 + 1ns) {
    const auto id = limited_id::with_limit(number, limit);
    ASSERT_THAT(limited_id::limit_in(id).value(),
                testing::AllOf(testing::Ge(limit), testing::Le(limit + limit / 64 + 1ms)));
    ASSERT_EQ(limited_id::number_in(id), number);
    ASSERT_LT(id, std::uint64_t{1} << 60);
  }
  EXPECT_EQ(limited_id::with_limit(0x8000, 1s), 0x8000u);
  EXPECT_FALSE(limited_id::limit_in(0xffffffff'ffffff));
}

TEST_F(later_test, one_limit_holds_for_all_steps) {
  const auto both = get({1, 300ms}).then([this](int) { return get({2, 300ms}); });
  EXPECT_EQ(*run(both.within(500ms), 501ms).error, caf::sec::request_timeout);
  EXPECT_EQ(run(both.within(700ms)).value, 2);
  EXPECT_EQ(*run(get({}, 0s)).error, service_error::expired) << "zero is not for ever";
}

TEST_F(later_test, what_was_not_done_is_tried_again_with_growing_delays) {
  const auto response = testkit::started(
      world.system(), get({.value = 4, .failures = 2}).retry({.delays = {.initial = 100ms, .jitter = 0}}));
  world.advance(299ms);
  EXPECT_EQ(request_count, 2);
  world.advance(2ms);
  EXPECT_EQ(response->value, 4);
}

TEST_F(later_test, tries_end_by_their_number_or_by_the_limit) {
  EXPECT_EQ(*run(get({.failures = 99}).retry({.tries = 3})).error, service_error::overloaded);
  EXPECT_EQ(request_count, 3);
  EXPECT_EQ(*run(get({.failures = 99}).retry({.tries = 99}).within(1s), 1s).error, service_error::overloaded);
}

TEST_F(later_test, what_may_have_been_done_is_repeated_only_if_that_is_safe) {
  const auto doubtful = get({.value = 4, .failures = 2, .error = service_error::hung});
  EXPECT_EQ(*run(doubtful.retry()).error, service_error::hung);
  EXPECT_EQ(request_count, 1);
  EXPECT_EQ(run(doubtful.retry({.is_repeatable = true})).value, 4);
  request_count = 0;
  EXPECT_EQ(run(doubtful.reads_only().retry()).value, 4);
}

TEST_F(later_test, a_whole_whose_first_step_was_done_is_not_called_not_done) {
  const auto second = [this](int) { return get({.failures = 99}); };
  EXPECT_EQ(*run(get({}).then(second).retry()).error, service_error::partly_done);
  EXPECT_EQ(request_count, 2) << "it was not repeated";
  EXPECT_EQ(*run(get({}).reads_only().then(second)).error, service_error::overloaded);
  EXPECT_EQ(*run(when_all(get({}), second(0))).error, service_error::partly_done);
  const auto timed_out = get({1, 1s}, 1ms).otherwise([=](const caf::error&) { return second(0); });
  EXPECT_EQ(outcome_of(*run(timed_out).error), request_outcome::unknown);
  EXPECT_EQ(
      outcome_of(*run(when_first(get({1, 1s}, 1ms), wait_for(1s).then([=] { return second(0); }))).error),
      request_outcome::unknown);
}

TEST_F(later_test, several_run_at_once_and_keep_their_order) {
  EXPECT_THAT(
      run(when_all(std::vector{get({1, 300ms}), get({2, 100ms}), get({3, 200ms})}), 301ms).value.value(),
      testing::ElementsAre(1, 2, 3));
  const auto both = when_all(get({1, 5ms}), ask(middle, 5s, counter_desk::twice{}));
  EXPECT_EQ(run(both.then([](int first, const std::string& second) {
              return std::to_string(first) + second;
            })).value,
            "12");
  EXPECT_TRUE(run(when_all(std::vector<later<int>>{})).value);
}

TEST_F(later_test, the_first_value_wins_over_earlier_errors) {
  EXPECT_EQ(run(when_first(get({.failures = 1}), get({1, 300ms}), get({2, 100ms})), 101ms).value, 2);
  EXPECT_EQ(*run(when_first(std::vector<later<int>>{})).error, caf::sec::invalid_argument);
}

}  // namespace
}  // namespace bulwark
