// SPDX-License-Identifier: BSD-3-Clause
// Goal: a router and the references that are its workers never wait for each other: what comes back from a
// reference at once gets to the router when the reference is free again.
// Method: incarnations that refuse or drop what they get, in the thread of the sender; another thread tries
// the reference while the router works.
#include <chrono>
#include <future>

#include "bulwark/actors/remote_gate.hpp"
#include "bulwark/actors/stable_ref.hpp"
#include "routing_fixture.hpp"

namespace bulwark {
namespace {

using namespace std::chrono_literals;

/// Does with a message whatever the test says, then drops it.
class tried_worker final : public service_actor {
 public:
  tried_worker(caf::actor_config& config, std::function<void()> tried)
      : service_actor{config}, tried_{std::move(tried)} {}

  using service_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr element, actor_host host) override {
    if (!element->content().match_elements<int>()) return service_actor::enqueue(std::move(element), host);
    tried_();
  }
  caf::behavior make_behavior() override {
    return {[](int) {}};
  }

 private:
  const std::function<void()> tried_;
};

class router_references_test : public routing_fixture {
 protected:
  /// One more look at whether the reference is free while the router works.
  void look() {
    looks_.push_back(std::async(std::launch::async, [this] { (void)ref_stats(ref); }));
    if (looks_.back().wait_for(5s) != std::future_status::ready) ++blocked;
  }

  /// A router that looks at the reference whenever something failed.
  void make_watchful(delivery_mode delivery = delivery_mode::at_most_once) {
    router_options options;
    options.delivery = delivery;
    options.is_failure = [this](const caf::error&) {
      look();
      return true;
    };
    make(std::move(options), 0);
    add_worker(router, ref);
  }

  /// A gate that refuses each request in the thread of whoever asks.
  caf::actor full_gate() {
    workers.push_back(world.system().spawn(routed_worker<service_actor>, log));
    return make_remote_gate(world.system(), workers.back(), {.in_flight_max = 0});
  }

  [[nodiscard]] std::size_t looks() const { return looks_.size(); }

  caf::actor ref = make_stable_ref(world.system(), {.name = "ref"});
  int blocked = 0;

 private:
  std::vector<std::future<void>> looks_;
};

TEST_F(router_references_test, a_refusal_reaches_the_router_when_the_reference_is_free) {
  bind(ref, full_gate());
  make_watchful();
  const auto reply = ask<std::int64_t>(std::int64_t{1});
  world.drain();
  EXPECT_EQ(outcome(reply), "overloaded");
  EXPECT_EQ(looks(), 1u);
  EXPECT_EQ(blocked, 0);
}

TEST_F(router_references_test, so_does_the_refusal_of_what_was_held) {
  make_watchful();
  const auto reply = ask<std::int64_t>(std::int64_t{1});
  bind(ref, full_gate());
  world.drain();
  EXPECT_EQ(outcome(reply), "overloaded");
  EXPECT_EQ(looks(), 1u);
  EXPECT_EQ(blocked, 0);
}

TEST_F(router_references_test, the_place_of_a_dropped_message_is_given_away_when_the_reference_is_free) {
  router_options options;
  options.rules.bounds = {.in_flight = 1, .rule = when_full::block, .waiting_limit = 10s};
  make(std::move(options), 1);
  bind(ref, workers[0], {.carry_over = true});
  for (const int number : {1, 2}) caf::anon_send(router, number);
  kill_now(workers[0]);
  world.drain();
  ASSERT_EQ(ref_stats(ref).held, 1u) << "the first one, which the router gave to the worker itself";
  workers.push_back(world.system().spawn<tried_worker>([this] { look(); }));
  add_worker(router, workers.back());
  ASSERT_EQ(looks(), 0u) << "the second one waits for the first";
  workers.push_back(world.system().spawn<tried_worker>([] {}));
  bind(ref, workers.back());
  EXPECT_EQ(looks(), 1u);
  EXPECT_EQ(blocked, 0);
}

}  // namespace
}  // namespace bulwark
