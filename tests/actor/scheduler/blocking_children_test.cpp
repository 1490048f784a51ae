// SPDX-License-Identifier: BSD-3-Clause
// Goal: a child that blocks holds up neither its supervisor nor its siblings, and is seen; when it is given
// up, nobody goes on waiting for it. Method: real threads, and handlers that wait until the test is over.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <caf/all.hpp>
#include <future>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/node_config.hpp"
#include "bulwark/actors/reply_promise.hpp"
#include "bulwark/actors/router.hpp"
#include "bulwark/supervision/actor_child.hpp"
#include "bulwark/supervision/routed_child.hpp"
#include "bulwark/supervision/tree.hpp"
#include "bulwark/testkit/event_recorder.hpp"
#include "bulwark/testkit/matchers.hpp"
#include "bulwark/testkit/reply.hpp"
#include "bulwark/testkit/router_matchers.hpp"

namespace bulwark {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

/// What the incarnations of a clerk share with the test.
struct office {
  std::promise<void> closes;
  std::shared_future<void> closed = closes.get_future().share();
  std::mutex mutex;
  std::vector<std::string> taken;
};

/// Answers "done", unless it is told to "hang", to "promise" for ever, or to do it "later" and hang then.
caf::behavior clerk(service_actor* self, const std::shared_ptr<office>& at) {
  const auto kept = std::make_shared<std::vector<reply_promise>>();
  return {[=](const std::string& order) -> caf::result<std::string> {
            {
              const std::lock_guard guard{at->mutex};
              at->taken.push_back(order);
            }
            if (order == "hang") at->closed.wait();
            if (order != "promise" && order != "later") return std::string{"done"};
            kept->emplace_back(self);
            if (order == "later")
              self->request(caf::actor{self}, 3600s, 0).then([at](int) { at->closed.wait(); });
            return caf::delegated<std::string>{};
          },
          [](int number) { return number; }};
}

class blocking_children : public testing::Test {
 protected:
  struct narrow_config : node_config {
    narrow_config() : node_config{{.threads = 1, .spare_threads = 3}} { add_supervision_messages(*this); }
  };

  ~blocking_children() override {
    let_go();
    ask_to_stop(root);
  }

  child make(const std::string& id, duration limit = {}, actor_child_options options = {}) {
    auto one = actor_child(id, options, clerk, at);
    one.ref = make_stable_ref(system);
    one.spec.progress_limit = limit;
    return one;
  }

  void start(std::vector<child> children) {
    root = spawn_supervisor(
        system, {.flags = {.intensity = 100}, .children = std::move(children), .sink = recorder.sink()});
    (void)tree_of(system, root, 1min);
  }

  auto order(const caf::actor& whom, const std::string& what) { return client->request(whom, 30s, what); }

  static std::string outcome(auto&& ordered) {
    std::string got;
    ordered.receive([&](const std::string& text) { got = text; },
                    [&](const caf::error& why) { got = error_text(why); });
    return got;
  }

  void let_go() {
    if (at->closed.wait_for(0s) != std::future_status::ready) at->closes.set_value();
  }

  std::vector<std::string> taken() {
    const std::lock_guard guard{at->mutex};
    return at->taken;
  }

  static void await(const std::function<bool()>& condition) {
    while (!condition()) std::this_thread::sleep_for(1ms);
  }

  static constexpr duration patience = 500ms;
  const std::shared_ptr<office> at = std::make_shared<office>();
  testkit::event_recorder recorder;
  narrow_config config;
  caf::actor_system system{config};
  caf::scoped_actor client{system};
  caf::actor root;
};

TEST_F(blocking_children, who_waits_for_one_that_hangs_is_told_and_so_is_who_waits_behind) {
  const auto one = make("a", patience);
  start({one});
  auto promised = order(one.ref, "promise"), hanging = order(one.ref, "hang"), behind = order(one.ref, "x");
  EXPECT_THAT(outcome(hanging), HasSubstr("hung"));
  EXPECT_THAT(outcome(promised), HasSubstr("hung"));
  EXPECT_THAT(outcome(behind), HasSubstr("not_handled"));
  EXPECT_EQ(outcome(order(one.ref, "y")), "done");
  EXPECT_EQ(ref_stats(one.ref).lost, 1U);
}

TEST_F(blocking_children, a_promise_fails_when_its_continuation_hangs) {
  const auto one = make("a", patience);
  start({one});
  EXPECT_THAT(outcome(order(one.ref, "later")), HasSubstr("hung"));
}

TEST_F(blocking_children, mail_is_carried_over_in_order_and_once_though_the_handler_returns) {
  for (const bool own_thread : {false, true}) {
    auto one = make(own_thread ? "b" : "a", patience, {.blocking = own_thread});
    one.spec.mail = {.carry_over = true, .crashes_max = 2};
    ask_to_stop(root);
    start({one});
    auto hanging = order(one.ref, "hang"), behind = order(one.ref, "1");
    caf::anon_send(one.ref, "2");
    EXPECT_THAT(outcome(hanging), HasSubstr("hung"));
    EXPECT_EQ(outcome(order(one.ref, "3")), "done");
    EXPECT_EQ(outcome(behind), "done");
  }
  let_go();
  await([&] { return system.registry().running() == 3; });  // the client, and one tree
  EXPECT_THAT(taken(), ElementsAre("hang", "1", "2", "3", "hang", "1", "2", "3"));
}

TEST_F(blocking_children, a_router_delivers_again_what_waited_but_not_what_hangs) {
  router_options options;
  options.rules.bounds.rule = when_full::block;
  options.delivery = delivery_mode::at_least_once;
  const auto router = make_router(system, options);
  auto one = make("a", patience);
  one.ref = nullptr;
  start({routed_child(router, one)});
  auto hanging = order(router, "hang"), behind = order(router, "x");
  EXPECT_THAT(outcome(hanging), HasSubstr("hung"));
  EXPECT_EQ(outcome(behind), "done");
  EXPECT_THAT(taken(), ElementsAre("hang", "x"));
  EXPECT_THAT(router, testkit::EventuallySees(testkit::NothingLost()));
}

TEST_F(blocking_children, a_router_counts_the_messages_that_are_lost_behind_one_that_hangs) {
  const auto router = make_router(system, "clerks");
  start({routed_child(router, make("a", patience))});
  for (const std::string what : {"hang", "x", "y"}) caf::anon_send(router, what);
  await([&] { return counts_of(router).failed == 2; });
  let_go();
  EXPECT_THAT(router, testkit::EventuallySees(testkit::NothingLost()));
}

TEST_F(blocking_children, supervisors_and_declared_children_go_on_when_all_spare_threads_are_taken) {
  std::vector<child> all{make("own", {}, {.blocking = true})};
  for (const auto* id : {"a", "b", "c", "d", "e"}) all.push_back(make(id));
  start(all);
  for (std::size_t i = 1; i < all.size(); ++i) caf::anon_send(all[i].ref, "hang");
  await([&] { return taken().size() >= 4; });
  EXPECT_EQ(tree_of(system, root, 30s).children.size(), 6U);
  EXPECT_EQ(outcome(order(all[0].ref, "x")), "done");
  EXPECT_THAT(taken(), ElementsAre("hang", "hang", "hang", "hang", "x"));
}

TEST_F(blocking_children, tree_and_events_tell_who_blocks_at_what_and_for_how_long) {
  const auto one = make("a");
  start({one});
  caf::anon_send(one.ref, "hang");
  await([&] { return recorder.count(event_kind::blocked, "a") == 1; });
  EXPECT_EQ(recorder.events().back().reason.text, "std::string");
  const auto during = tree_of(system, root, 30s);
  EXPECT_THAT(to_text(during), testing::ContainsRegex("blocked for [0-9]{3,} ms at std::string"));
  let_go();
  await([&] { return recorder.count(event_kind::unblocked, "a") == 1; });
  const auto took = recorder.events().back().blocked_for;
  EXPECT_GE(took, during.children.at(0).blocked.now_ms * 1ms);
  caf::anon_send(root, kill_child{"a", {}});
  await([&] { return recorder.count(event_kind::restarted, "a") == 1; });
  const auto after = tree_of(system, root, 30s).children.at(0).blocked;
  EXPECT_EQ(after.now_ms, 0U);
  EXPECT_GE(after.longest_ms, static_cast<std::uint64_t>(took / 1ms));
}

caf::behavior answering_in_an_hour(service_actor* self) {
  const auto open = std::make_shared<std::vector<reply_promise>>();
  return {[=](int) {
            open->emplace_back(self);
            self->delayed_send(self, 3600s, true);
            return reply_promise::later();
          },
          [=](bool) { open->back().deliver(1); }};
}

TEST(a_blocking_child, runs_in_the_virtual_time_of_a_test) {
  testkit::deterministic_system world;
  auto one = actor_child("a", {.blocking = true}, answering_in_an_hour);
  one.ref = make_stable_ref(world.system());
  auto tree = testkit::observe(world, {.children = {one}});
  const auto reply = testkit::ask<int>(world.system(), one.ref, 0);
  world.advance(59min);
  EXPECT_TRUE(reply->pending());
  world.advance(1min);
  EXPECT_EQ(reply->value, 1);
}

}  // namespace
}  // namespace bulwark
