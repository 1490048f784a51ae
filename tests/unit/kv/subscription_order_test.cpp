// SPDX-License-Identifier: BSD-3-Clause
// Goal: pipelined subscriptions share one round trip, and a later publisher at the same node does not
// overtake them. Method: conversations advance step by step at one gate.
#include "store_fixture.hpp"

namespace bulwark::kv {
namespace {

struct subscribing : store_fixture {
  store_client subscriber{store, {.id = 1}};
};

TEST_F(subscribing, a_pipeline_asks_the_leader_once) {
  EXPECT_THAT(subscriber.send("subscribe a\r\npsubscribe b*\r\nunsubscribe a\r\nsubscribe c\r\n"),
              testing::EndsWith("c\r\n:2\r\n"));
  EXPECT_EQ(store.questions.size(), 1u);
  subscriber("subscribe later");
  EXPECT_EQ(store.questions.size(), 2u);
  EXPECT_FALSE(store.gate.has_open_tickets());
}

TEST_F(subscribing, a_publisher_waits_for_earlier_subscriptions_only) {
  subscriber.connection().received("subscribe news\r\n");
  ASSERT_EQ(subscriber.connection().advance(), conversation::need::status);
  EXPECT_EQ(ask.send("set a 1\r\npublish news first\r\n"), ok_reply);
  const auto later = store.gate.open();
  EXPECT_EQ(ask("publish news second"), "");
  subscriber.connection().status_known(std::nullopt);
  subscriber.send("");
  EXPECT_EQ(store.gate.take_released().size(), 1u);
  ask.send("");
  EXPECT_EQ(store.leader().state().messages, 1u);
  store.gate.close(later);
  ask.send("");
  EXPECT_EQ(store.leader().state().messages, 2u);
}

TEST_F(subscribing, a_subscription_behind_a_read_holds_publishers_too) {
  subscriber.connection().received("get a\r\nsubscribe news\r\n", store.gate.open());
  ASSERT_EQ(subscriber.connection().advance(), conversation::need::submit);
  EXPECT_EQ(ask("publish news first"), "");
}

TEST_F(subscribing, a_stuck_subscriber_holds_publishers_only_briefly) {
  static_cast<void>(store.gate.open());
  store.gate.expire(store.now.steady);
  EXPECT_EQ(ask.eval("return redis.call('publish', 'news', 1)"), "");
  store.pass(500);
  store.gate.expire(store.now.steady);
  EXPECT_EQ(ask.send(""), integer_reply(0));
}

}  // namespace
}  // namespace bulwark::kv
