// SPDX-License-Identifier: BSD-3-Clause
// Goal: drains, upgrades, changes of the members and frontends work in a test cluster.
#include "counters.hpp"

namespace v1 {
struct basket {
  int pieces = 0;
};
BULWARK_FIELDS(basket)
struct put {
  using answer = int;
  int pieces = 0;
};
}  // namespace v1
BULWARK_MESSAGES(v1, 1100, put)

namespace v2 {
struct basket {
  int pieces = 0;
  std::string coupon{};
};
BULWARK_FIELDS(basket)
struct put {
  using answer = int;
  int pieces = 0;
  int gifts = 0;
};
}  // namespace v2
BULWARK_MESSAGES(v2, 1200, put)

namespace v3 {
struct put {
  using answer = int;
  std::string pieces{};
};
}  // namespace v3
BULWARK_MESSAGES(v3, 1300, put)

namespace counters {
namespace {

caf::behavior first_basket(keyed_actor<v1::basket>* self) {
  return handlers(self, [self](const v1::put& request) { return self->kept().pieces += request.pieces; });
}

caf::behavior second_basket(keyed_actor<v2::basket>* self) {
  return handlers(
      self, [self](const v2::put& request) { return self->kept().pieces += request.pieces + request.gifts; });
}

caf::behavior incompatible_basket(keyed_actor<v1::basket>* self) {
  return handlers(self, [](const v3::put& request) { return std::stoi(request.pieces); });
}

application first_release() { return {.parts = {keyed_service("basket", first_basket)}}; }

caf::actor basket_hosted_by(test_cluster& cluster, std::uint32_t host, std::uint32_t caller) {
  std::string key = "k";
  while (cluster.host_of("basket", key) != host) key += 'k';
  return cluster.node(caller).services().keyed("basket")[key];
}

TEST(upgrades, two_releases_call_each_other_and_keep_the_state_through_a_rollback) {
  const application second_release{.parts = {keyed_service("basket", second_basket)}};
  test_cluster cluster{3, first_release(), {.release = "v1"}};
  const auto put_once = [&](const std::string& id, auto request) {
    const auto node = cluster.node(1);
    return node.await(ask_once(node.services().keyed("basket")["ada"], 10s, id, request));
  };
  EXPECT_EQ(put_once("first", v1::put{2}), 2);
  cluster.upgrade(2, second_release, "v2");
  cluster.wait_until_stable();
  EXPECT_EQ(cluster.call(basket_hosted_by(cluster, 2, 1), v1::put{5}), 5);
  EXPECT_EQ(cluster.call(basket_hosted_by(cluster, 1, 2), v2::put{7}), 7);
  cluster.rolling_upgrade(second_release, "v2");
  EXPECT_EQ(put_once("first", v2::put{2}), 2);
  EXPECT_EQ(put_once("second", v2::put{1, 1}), 4);
  cluster.rolling_upgrade(first_release(), "v1");
  EXPECT_EQ(put_once("third", v1::put{1}), 5);
}

TEST(upgrades, an_incompatible_message_is_rejected_between_releases) {
  test_cluster cluster{3, first_release(), {.release = "v1"}};
  cluster.upgrade(2, {.parts = {keyed_service("basket", incompatible_basket)}}, "v3");
  cluster.wait_until_stable();
  const auto outcome = cluster.try_call(basket_hosted_by(cluster, 2, 1), v1::put{5});
  ASSERT_FALSE(outcome);
  EXPECT_THAT(error_sentence(outcome.error()), HasSubstr("pieces"));
}

TEST(upgrades, an_unregistered_message_cannot_leave_its_node) {
  test_cluster cluster{2, counter_application()};
  EXPECT_THAT(error_from([&] { cluster.call(cluster.node(1).services().whereis("desk/2"), reminder{}); }),
              HasSubstr("no other node understands"));
}

/// Repeats the request every 20 ms until the flag is set or the request fails.
later<done> repeat_until(const bool& is_over, const later<int>& request) {
  if (is_over) return done{};
  return request.then([](int) { return wait_for(20ms); }).then([&is_over, request] {
    return repeat_until(is_over, request);
  });
}

TEST(operations, planned_restarts_fail_no_request) {
  auto app = counter_application();
  app.children = [](const services& names) {
    const add_handler slow = [](auto&&...) { return wait_for(20ms).then([] { return 0; }); };
    if (names.node() == 5) return std::vector<child>{};
    return std::vector{published(names, "office", actor_child("office", delegating, slow, names))};
  };
  test_cluster cluster{5, app};
  const auto client = cluster.node(5);
  std::set<std::uint32_t> office_hosts;
  for (const std::uint32_t node : {1, 2, 3, 4}) {
    bool is_over = false;
    std::vector<call_handle<done>> loops;
    for (const auto& receiver :
         {*client.services().router("desk"), *client.services().whereis("office"), counter_on(client)})
      loops.push_back(client.start(repeat_until(is_over, ask(receiver, 1s, add{1}))));
    office_hosts.insert(cluster.host_of("office"));
    cluster.drain(node);
    EXPECT_THAT(cluster, InOrder(NodeDraining(node), NodeDown(node, Cause(down_cause::left))));
    office_hosts.insert(cluster.host_of("office"));
    cluster.recover();
    is_over = true;
    cluster.wait_for_calls();
    for (const auto& loop : loops) ASSERT_TRUE(loop->value) << cluster;
  }
  EXPECT_GT(office_hosts.size(), 1u);
}

TEST(operations, a_cluster_grows_from_one_node_and_replaces_all_of_them) {
  test_cluster cluster{1, counter_application()};
  cluster.call(counter_on(cluster.node(1)), add{7});
  for (const std::uint32_t expected : {2, 3, 4}) EXPECT_EQ(cluster.add_node(), expected);
  cluster.retire(1);
  cluster.kill(2);
  cluster.retire(2);
  cluster.retire(3);
  EXPECT_THAT(cluster, View({{4, member_state::up}}));
  cluster.restart(4);
  EXPECT_EQ(total_of(cluster), 7);
  EXPECT_THAT(error_from([&] { cluster.restart(1); }), HasSubstr("n1 is retired"));
}

TEST(frontends, answer_without_sockets) {
  auto app = counter_application();
  app.parts.push_back(http_front({offer_keyed<add>("counter")}, {.port = 1}));
  app.parts.push_back(line_front([](const services&, const std::string& line) { return line + '!'; }));
  test_cluster cluster{3, app};
  for (const auto node : cluster.nodes())
    EXPECT_EQ(cluster.node(node).post("/keyed/counter/a/add", R"({"amount": 2})", "once").body, "2");
  EXPECT_EQ(cluster.node(1).get("/nowhere").status, 404u);
  EXPECT_EQ(cluster.node(1).await(cluster.node(1).line("hello")), "hello!");
  cluster.kill(1);
  EXPECT_EQ(cluster.node(1).get("/openapi.json").status, 0u);
}

}  // namespace
}  // namespace counters
