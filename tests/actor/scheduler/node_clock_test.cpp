// SPDX-License-Identifier: BSD-3-Clause
// Goal: the clock of a node delivers everything that CAF's clock does, in order and never early, and releases
// obsolete timeouts.
// Method: the tests run in real time. A lost message or a leaked timeout makes a test hang.
#include <gtest/gtest.h>

#include <caf/all.hpp>

#include "bulwark/actors/node_config.hpp"
#include "bulwark/actors/service_actor.hpp"

namespace bulwark {
namespace {

using namespace std::chrono_literals;

class node_clock : public testing::Test {
 protected:
  node_config config;
  caf::actor_system system{config};
  caf::scoped_actor client{system};
};

TEST_F(node_clock, an_earlier_message_overtakes_and_those_of_one_time_keep_their_order) {
  const auto due = client->clock().now() + 20ms;
  client->scheduled_send(client, instant::max(), -2);
  client->scheduled_send(client, due + 1h, -1);
  client->scheduled_send(client, instant::min(), 0);
  for (int number = 1; number < 100; ++number) client->scheduled_send(client, due, number);
  for (int number = 0; number < 100; ++number)
    client->receive([&](int received) { EXPECT_EQ(received, number); });
  EXPECT_GE(client->clock().now(), due);
}

#if CAF_MAJOR_VERSION == 0  // CAF 1 has no groups
TEST_F(node_clock, a_group_gets_its_delayed_message) {
  const auto group = system.groups().anonymous();
  client->join(group);
  client->delayed_send(group, 1ms, 7);
  client->receive([](int received) { EXPECT_EQ(received, 7); });
  client->leave(group);
}
#endif

TEST_F(node_clock, the_timeout_of_a_behaviour_replaces_the_one_before) {
  const auto waiter = system.spawn(
      [](service_actor* self, const caf::actor& target) -> caf::behavior {
        return {[=](int) {
                  self->become(caf::after(1ms) >> [=] {
                    self->send(target, 1);
                    self->become([](int) {});
                  });
                },
                caf::after(3600s) >> [] {}};
      },
      caf::actor{client});
  caf::anon_send(waiter, 0);
  client->receive([](int received) { EXPECT_EQ(received, 1); });
}  // A leaked first timeout would keep the actor alive, and block the system's destructor here.

TEST_F(node_clock, the_timeout_of_a_request_that_was_answered_keeps_nobody_alive) {
  client->spawn<caf::monitored>(
      [](service_actor* self, const caf::actor& target) -> caf::behavior {
        self->request(target, 3600s, 1).then([](int) {});
        return {[](int) {}};
      },
      caf::actor{client});
  client->receive([](int number) { return number; });
  client->receive([](const caf::down_msg& down) { EXPECT_EQ(down.reason, caf::exit_reason::unreachable); });
}

}  // namespace
}  // namespace bulwark
