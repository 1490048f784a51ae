// SPDX-License-Identifier: BSD-3-Clause
// Goal: a policy protects a dependency from its callers, and the callers from it. Method: futures in virtual
// time.
#include "bulwark/supervision/call_policy.hpp"

#include "bulwark/actors/handlers.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/testkit/matchers.hpp"
#include "bulwark/testkit/started.hpp"

namespace bulwark::testkit {
namespace {

using namespace std::chrono_literals;

struct guarded_futures : testing::Test {
  void use(const policy_options& options) {
    policy = {"partner", options};
    tree.emplace(world, supervisor_options{.children = {policies_child(world.system(), {policy})}});
  }

  /// Yields the number of the call.
  later<int> partner() {
    return later<done>{done{}}.then([this] {
      return wait_for(latency).then([this, number = ++calls]() -> caf::expected<int> {
        if (failure) return failure;
        return number;
      });
    });
  }

  template <class T>
  auto start(const later<T>& future, duration wait = {}) {
    auto result = started(world.system(), future);
    world.drain();
    world.advance(wait);
    return result;
  }

  deterministic_system world;
  std::optional<observed_tree> tree;
  call_policy policy;
  duration latency = 10ms;
  caf::error failure;
  int calls = 0;
};

TEST_F(guarded_futures, three_layers_of_retries_do_not_multiply_the_calls_during_an_outage) {
  use({.retries = {.ratio = 0.1}});
  const retry_options always{.is_repeatable = true};
  const auto fan_out = when_all(policy.run(partner()).retry(always), policy.run(partner()).retry(always));
  for (const auto& error :
       {caf::make_error(caf::sec::request_timeout), caf::make_error(service_error::overloaded, 7),
        error_of_exception(std::make_exception_ptr(std::runtime_error{"down"}))}) {
    failure = error;
    calls = 0;
    for (int second = 0; second < 60; ++second) start(fan_out.retry(always).retry(always), 1s);
    EXPECT_THAT(calls, testing::AllOf(testing::Ge(120), testing::Le(125)));
    EXPECT_EQ(describe_exit(start(policy.run(partner()), 1s)->error.value()).category,
              describe_exit(error).category);
  }
}

TEST_F(guarded_futures, the_budget_reaches_another_actor_even_if_the_dependency_hangs) {
  use({.retries = {.ratio = 0.1}});
  latency = 1h;
  const auto middle = world.system().spawn(
      [this](service_actor* self, int) {
        return handlers(self, [this](int) { return policy.run(partner()); });
      },
      0);
  for (int call = 0; call < 60; ++call) start(bulwark::ask<int>(middle, 1s, 0).reads_only().retry(), 10s);
  EXPECT_THAT(calls, testing::AllOf(testing::Gt(60), testing::Le(65)));
  kill_now(middle);
}

TEST_F(guarded_futures, an_open_circuit_fails_fast_and_shows_in_the_status_until_it_closes) {
  use({.breaker = {.failure_rate = 0.5}});
  tree->forget();
  failure = caf::sec::invalid_argument;
  for (int call = 0; call < 20; ++call) start(policy.run(partner()), 10ms);
  failure = caf::sec::request_timeout;
  for (int call = 0; call < 20; ++call) start(policy.run(partner()), 10ms);
  EXPECT_EQ(calls, 30);
  const auto rejection = start(policy.run(partner()).retry())->error.value();
  EXPECT_EQ(outcome_of(rejection), request_outcome::not_done);
  EXPECT_EQ(rejection_delay(rejection), 1900ms);
  EXPECT_THAT(process_warnings().all().at(0).text, testing::HasSubstr("10 of 20 calls failed"));
  world.advance(2s);
  for (int call = 0; call < 3; ++call) start(policy.run(partner()), 10ms);
  EXPECT_EQ(calls, 32);
  failure = {};
  world.advance(4s);
  for (int call = 0; call < 3; ++call) EXPECT_TRUE(start(policy.run(partner()), 10ms)->value);
  EXPECT_THAT(process_warnings().all(), testing::IsEmpty());
  EXPECT_THAT(*tree, Exactly(CircuitOpened("policies/partner", Reason("10 of 20 calls failed")),
                             CircuitClosed("policies/partner")));
}

TEST_F(guarded_futures, calls_wait_in_a_bounded_queue_and_a_crashed_caller_frees_its_permit) {
  use({.concurrency = {.calls = 1}, .queue_max = 1});
  start(policy.run(partner().then([](int) { throw std::runtime_error{"boom"}; })));
  const auto queued = start(policy.run(partner()));
  EXPECT_TRUE(rejection_delay(start(policy.run(partner()))->error.value()));
  world.advance(20ms);
  EXPECT_EQ(queued->value, 2);
}

TEST_F(guarded_futures, a_call_that_keeps_its_permit_for_long_shows_in_the_status) {
  use({.concurrency = {.calls = 1}});
  latency = 90s;
  start(policy.run(partner()), 61s);
  EXPECT_THAT(process_warnings().all().at(0).text, testing::HasSubstr("more than a minute"));
  world.advance(30s);
  EXPECT_THAT(process_warnings().all(), testing::IsEmpty());
}

TEST_F(guarded_futures, a_retry_waits_for_its_callers_token) {
  use({.rate = {.calls = 1, .per = 1min, .per_caller = true}});
  start(policy.run(partner(), "ada"));
  const auto patient = start(policy.run(partner(), "ada").retry({.tries = 2}));
  EXPECT_EQ(start(policy.run(partner(), "bob"), 61s)->value, 2);
  EXPECT_EQ(patient->value, 3);
}

TEST_F(guarded_futures, only_reads_are_hedged_and_only_within_a_budget) {
  use({.hedge_after = 50ms});
  latency = 1s;
  const auto write = start(policy.run(partner())), read = start(policy.run(partner().reads_only()));
  latency = 10ms;
  world.advance(60ms);
  EXPECT_EQ(read->value, 3);
  EXPECT_TRUE(write->pending());
  latency = 1s;
  calls = 0;
  for (int call = 0; call < 100; ++call) start(policy.run(partner().reads_only()), 2s);
  EXPECT_THAT(calls, testing::AllOf(testing::Gt(105), testing::Le(115)));
}

TEST_F(guarded_futures, a_policy_that_is_not_listed_says_so) {
  EXPECT_THAT(error_text(start(call_policy{"missing", {}}.run(partner()), 1ms)->error.value()),
              testing::HasSubstr("call_policies()"));
  use({.concurrency = {.calls = 9}});
  const call_policy namesake{"partner", {.concurrency = {.calls = 1}}};
  EXPECT_THAT(error_text(start(namesake.run(partner()), 1s)->error.value()),
              testing::HasSubstr("other options"));
  EXPECT_THROW((call_policy{"a b", {}}), std::invalid_argument);
}

}  // namespace
}  // namespace bulwark::testkit
