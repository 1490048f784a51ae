// SPDX-License-Identifier: BSD-3-Clause
// Goal: misuse of a test cluster fails with an explanation instead of hanging.
#include <gtest/gtest-spi.h>

#include <thread>

#include "counters.hpp"

namespace counters {
namespace {

void call_desk(const add_handler& handler, const test_cluster_options& options = {}) {
  test_cluster cluster{1, counter_application(handler), options};
  cluster.call(desk_on(cluster.node(1)), add{});
  cluster.advance(1ms);
}

TEST(misuse, a_handler_that_sleeps_is_named) {
  const auto sleep = [](auto&&...) {
    std::this_thread::sleep_for(2500ms);
    return 0;
  };
  EXPECT_THAT(error_from([&] { call_desk(sleep, {.blocking_timeout = 1s}); }),
              HasSubstr("\"desk\" on n1 has blocked for 1 s of real time"));
}

TEST(misuse, a_handler_that_never_returns_ends_the_program) {
  const auto wait_for_reply = [](service_actor* self, const services& names, const add& request) {
    caf::scoped_actor caller{self->system()};
    caller->request(names.keyed("counter")["a"], 1s, request).receive([](int) {}, [](const caf::error&) {});
    return 0;
  };
  EXPECT_EXIT(call_desk(wait_for_reply, {.blocking_timeout = 1s}), testing::ExitedWithCode(1),
              "FAILED.*\"desk\" on n1 has blocked");
}

TEST(misuse, a_call_that_never_completes_times_out) {
  const auto never = [](auto&&...) { return wait_for(24h).then([] { return 0; }); };
  EXPECT_THAT(
      error_from([&] { call_desk(never, {.call_timeout = 5s}); }),
      testing::AllOf(HasSubstr("did not complete within 5 s of virtual time"), HasSubstr("Timeline")));
}

caf::behavior ticking(service_actor* self, duration period) {
  self->send(self, true);
  return {[self, period](bool) { self->delayed_send(self, period, true); }};
}

add_handler spawn_ticker(duration period) {
  return [period](service_actor* self, auto&&...) {
    self->spawn(ticking, period);
    return 0;
  };
}

TEST(misuse, leftover_actors_fail_the_test) {
  EXPECT_NONFATAL_FAILURE(call_desk(spawn_ticker(1s)),
                          "still running after their node's supervision tree has stopped");
}

TEST(misuse, a_loop_without_a_delay_is_stopped) {
  EXPECT_THAT(error_from([] { call_desk(spawn_ticker(0s), {.turns_per_instant_max = 5000}); }),
              HasSubstr("virtual time cannot pass"));
}

TEST(misuse, a_detached_actor_is_rejected) {
  const auto detach = [](service_actor* self, auto&&...) {
    static auto& handle = *new caf::actor;
    handle =
        self->spawn<caf::detached>([](caf::event_based_actor*, int) { return caf::behavior{[](int) {}}; }, 0);
    return 0;
  };
  EXPECT_THAT(error_from([&] { call_desk(detach); }), HasSubstr("instead of caf::detached"));
}

TEST(misuse, a_handle_of_another_node_is_rejected) {
  test_cluster cluster{2, counter_application()};
  EXPECT_THAT(error_from([&] { cluster.node(2).await(ask(cluster.find("n1/app/desk"), 1s, add{})); }),
              HasSubstr("bypasses the network"));
}

TEST(misuse, bad_arguments_are_explained) {
  EXPECT_THAT(error_from([] { const test_cluster empty{0, {}}; }), HasSubstr("expected 1 to"));
  EXPECT_THAT(error_from([] {
                const test_cluster broken{1, {.parts = {http_front({offer_keyed<add>("cart")})}}};
              }),
              HasSubstr("n1 cannot start: there is no keyed service \"cart\""));
  test_cluster cluster{1, counter_application()};
  EXPECT_THAT(error_from([] { const test_cluster second{1, {}}; }), HasSubstr("already has a test cluster"));
  EXPECT_THAT(error_from([&] { cluster.kill(2); }), HasSubstr("there is no node 2"));
  EXPECT_THAT(error_from([&] { cluster.crash("desk"); }), HasSubstr("must start with a node"));
  EXPECT_THAT(error_from([&] { cluster.crash("n1/desk"); }), HasSubstr("n1/app/desk up"));
  EXPECT_THAT(error_from([&] { cluster.set_network({.loss = 1}); }), HasSubstr("a loss of 0 to 0.9"));
  EXPECT_THAT(error_from([&] { cluster.node(1).get("/"); }), HasSubstr("has no http frontend"));
  cluster.kill(1);
  EXPECT_THAT(error_from([&] { cluster.wait_until_stable(); }), HasSubstr("no leader has a majority"));
}

}  // namespace
}  // namespace counters
