// SPDX-License-Identifier: BSD-3-Clause
// Goal: a child that blocks delays neither its supervisor nor its siblings, and is reported. Once it is
// declared hung, no requester keeps waiting for it.
// Method: real threads run handlers that block until the test is over.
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

/// The state that the incarnations of a worker share with the test.
struct worker_state {
  std::promise<void> release;
  std::shared_future<void> released = release.get_future().share();
  std::mutex mutex;
  std::vector<std::string> taken;
};

/// Replies "done", except to three commands: "hang" blocks, "promise" never replies, and "later" blocks in a
/// continuation.
caf::behavior blocking_worker(service_actor* self, const std::shared_ptr<worker_state>& shared) {
  const auto promises = std::make_shared<std::vector<reply_promise>>();
  return {[=](const std::string& order) -> caf::result<std::string> {
            {
              const std::lock_guard guard{shared->mutex};
              shared->taken.push_back(order);
            }
            if (order == "hang") shared->released.wait();
            if (order != "promise" && order != "later") return std::string{"done"};
            promises->emplace_back(self);
            if (order == "later")
              self->request(caf::actor{self}, 3600s, 0).then([shared](int) { shared->released.wait(); });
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
    unblock();
    ask_to_stop(root);
  }

  child make(const std::string& id, duration limit = {}, actor_child_options options = {}) {
    auto worker = actor_child(id, options, blocking_worker, shared);
    worker.ref = make_stable_ref(system);
    worker.spec.progress_limit = limit;
    return worker;
  }

  void start(std::vector<child> children) {
    root = spawn_supervisor(
        system, {.flags = {.intensity = 100}, .children = std::move(children), .sink = recorder.sink()});
    (void)tree_of(system, root, 1min);
  }

  auto order(const caf::actor& target, const std::string& command) {
    return client->request(target, 30s, command);
  }

  static std::string outcome(auto&& ordered) {
    std::string result;
    ordered.receive([&](const std::string& text) { result = text; },
                    [&](const caf::error& error) { result = error_text(error); });
    return result;
  }

  void unblock() {
    if (shared->released.wait_for(0s) != std::future_status::ready) shared->release.set_value();
  }

  std::vector<std::string> taken() {
    const std::lock_guard guard{shared->mutex};
    return shared->taken;
  }

  static void await(const std::function<bool()>& condition) {
    while (!condition()) std::this_thread::sleep_for(1ms);
  }

  static constexpr duration progress_timeout = 500ms;
  const std::shared_ptr<worker_state> shared = std::make_shared<worker_state>();
  testkit::event_recorder recorder;
  narrow_config config;
  caf::actor_system system{config};
  caf::scoped_actor client{system};
  caf::actor root;
};

TEST_F(blocking_children, who_waits_for_one_that_hangs_is_told_and_so_is_who_waits_behind) {
  const auto worker = make("a", progress_timeout);
  start({worker});
  auto promised = order(worker.ref, "promise"), hanging = order(worker.ref, "hang"),
       queued = order(worker.ref, "x");
  EXPECT_THAT(outcome(hanging), HasSubstr("hung"));
  EXPECT_THAT(outcome(promised), HasSubstr("hung"));
  EXPECT_THAT(outcome(queued), HasSubstr("not_handled"));
  EXPECT_EQ(outcome(order(worker.ref, "y")), "done");
  EXPECT_EQ(ref_stats(worker.ref).lost, 1U);
}

TEST_F(blocking_children, a_promise_fails_when_its_continuation_hangs) {
  const auto worker = make("a", progress_timeout);
  start({worker});
  EXPECT_THAT(outcome(order(worker.ref, "later")), HasSubstr("hung"));
}

TEST_F(blocking_children, mail_is_carried_over_in_order_and_once_though_the_handler_returns) {
  for (const bool own_thread : {false, true}) {
    auto worker = make(own_thread ? "b" : "a", progress_timeout, {.blocking = own_thread});
    worker.spec.mail = {.carry_over = true, .crashes_max = 2};
    ask_to_stop(root);
    start({worker});
    auto hanging = order(worker.ref, "hang"), queued = order(worker.ref, "1");
    caf::anon_send(worker.ref, "2");
    EXPECT_THAT(outcome(hanging), HasSubstr("hung"));
    EXPECT_EQ(outcome(order(worker.ref, "3")), "done");
    EXPECT_EQ(outcome(queued), "done");
  }
  unblock();
  await([&] { return system.registry().running() == 3; });  // the client, and one tree
  EXPECT_THAT(taken(), ElementsAre("hang", "1", "2", "3", "hang", "1", "2", "3"));
}

TEST_F(blocking_children, a_router_delivers_again_what_waited_but_not_what_hangs) {
  router_options options;
  options.rules.bounds.rule = when_full::block;
  options.delivery = delivery_mode::at_least_once;
  const auto router = make_router(system, options);
  auto worker = make("a", progress_timeout);
  worker.ref = nullptr;
  start({routed_child(router, worker)});
  auto hanging = order(router, "hang"), queued = order(router, "x");
  EXPECT_THAT(outcome(hanging), HasSubstr("hung"));
  EXPECT_EQ(outcome(queued), "done");
  EXPECT_THAT(taken(), ElementsAre("hang", "x"));
  EXPECT_THAT(router, testkit::EventuallySees(testkit::NothingLost()));
}

TEST_F(blocking_children, a_router_counts_the_messages_that_are_lost_behind_one_that_hangs) {
  const auto router = make_router(system, "clerks");
  start({routed_child(router, make("a", progress_timeout))});
  for (const std::string command : {"hang", "x", "y"}) caf::anon_send(router, command);
  await([&] { return counts_of(router).failed == 2; });
  unblock();
  EXPECT_THAT(router, testkit::EventuallySees(testkit::NothingLost()));
}

TEST_F(blocking_children, supervisors_and_declared_children_go_on_when_all_spare_threads_are_taken) {
  std::vector<child> workers{make("own", {}, {.blocking = true})};
  for (const auto* id : {"a", "b", "c", "d", "e"}) workers.push_back(make(id));
  start(workers);
  for (std::size_t i = 1; i < workers.size(); ++i) caf::anon_send(workers[i].ref, "hang");
  await([&] { return taken().size() >= 4; });
  EXPECT_EQ(tree_of(system, root, 30s).children.size(), 6U);
  EXPECT_EQ(outcome(order(workers[0].ref, "x")), "done");
  EXPECT_THAT(taken(), ElementsAre("hang", "hang", "hang", "hang", "x"));
}

TEST_F(blocking_children, tree_and_events_tell_who_blocks_at_what_and_for_how_long) {
  const auto worker = make("a");
  start({worker});
  caf::anon_send(worker.ref, "hang");
  await([&] { return recorder.count(event_kind::blocked, "a") == 1; });
  EXPECT_EQ(recorder.events().back().reason.text, "std::string");
  const auto during = tree_of(system, root, 30s);
  EXPECT_THAT(to_text(during), testing::ContainsRegex("blocked for [0-9]{3,} ms at std::string"));
  unblock();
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
  auto worker = actor_child("a", {.blocking = true}, answering_in_an_hour);
  worker.ref = make_stable_ref(world.system());
  auto tree = testkit::observe(world, {.children = {worker}});
  const auto reply = testkit::ask<int>(world.system(), worker.ref, 0);
  world.advance(59min);
  EXPECT_TRUE(reply->pending());
  world.advance(1min);
  EXPECT_EQ(reply->value, 1);
}

}  // namespace
}  // namespace bulwark
