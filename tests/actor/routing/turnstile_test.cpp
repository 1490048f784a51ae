// SPDX-License-Identifier: BSD-3-Clause
// Goal: a sender that comes to a turnstile by an old list goes in only to a worker that may get its message
// without the router.
// Method: slots of workers without a router, whose turnstile is entered as such a sender would.
#include "routing/worker_slot.hpp"
#include "routing_fixture.hpp"
#include "runtime/elements.hpp"

namespace bulwark {
namespace {

class turnstile_test : public routing_fixture {
 protected:
  std::shared_ptr<worker_slot> slot_of(const caf::actor& worker) {
    auto* const tells = dynamic_cast<service_actor*>(caf::actor_cast<caf::abstract_actor*>(worker));
    slots.push_back(std::make_shared<worker_slot>(worker, std::weak_ptr<router_hub>{}, signals, pool, tells));
    slots.back()->joined();
    return slots.back();
  }
  template <class Worker>
  caf::actor spawn_worker() {
    workers.push_back(world.system().spawn(routed_worker<Worker>, log));
    return workers.back();
  }
  ~turnstile_test() override {
    for (const auto& one : slots) {
      (void)one->shut();
      one->left(0);
    }
  }

  const std::shared_ptr<router_signals> signals = std::make_shared<router_signals>();
  const std::shared_ptr<turnstile_pool> pool = std::make_shared<turnstile_pool>();
  std::vector<std::shared_ptr<worker_slot>> slots;
};

TEST_F(turnstile_test, nobody_goes_in_to_a_worker_that_does_not_tally) {
  EXPECT_EQ(slot_of(spawn_worker<caf::event_based_actor>())->way_in().enter(), 0u);
  const auto shared = spawn_worker<service_actor>();
  ASSERT_TRUE(slot_of(shared)->tallies());
  EXPECT_EQ(slot_of(shared)->way_in().enter(), 0u) << "it tallies for the first one";
}

TEST_F(turnstile_test, nobody_goes_in_to_a_worker_that_is_drained) {
  const auto slot = slot_of(spawn_worker<service_actor>());
  slot->let_senders_in(false);
  EXPECT_EQ(slot->way_in().enter(), 0u);
  EXPECT_EQ(slot->beside(), 0u);
  slot->let_senders_in(true);
  EXPECT_EQ(slot->way_in().enter(), 1u);
  slot->way_in().bring(new_element(nullptr, caf::make_message_id(), caf::make_message(1)), nullptr);
  world.drain();
  EXPECT_THAT(log->handled, testing::ElementsAre(1));
}

}  // namespace
}  // namespace bulwark
