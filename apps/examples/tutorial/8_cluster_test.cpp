// SPDX-License-Identifier: BSD-3-Clause
// docs/tutorial.md, step 8: a whole cluster in a test.
#include "bulwark/testkit/test_cluster.hpp"
#include "shop.hpp"

using namespace bulwark::testkit;

TEST(shop, cart_survives_its_node) {
  test_cluster cluster{3, shop_application()};
  const auto cart = cluster.node(1).services().keyed("cart")["ada"];
  EXPECT_EQ(cluster.call(cart, carts::add{2}).pieces, 2);
  cluster.kill(cluster.host_of("cart", "ada"));
  EXPECT_EQ(cluster.call(cluster.any_live_node().services().keyed("cart")["ada"], carts::add{3}).pieces, 5);
}

later<carts::cart> buy(const services& names, const std::string& /*order*/) {
  return ask(names.keyed("cart")["ada"], 2s, carts::add{1});
}

later<carts::cart> buy_once(const services& names, const std::string& order) {
  return ask_once(names.keyed("cart")["ada"], 2s, order, carts::add{1});
}

void ten_orders_give_ten_pieces(decltype(buy)* place_order) {
  test_cluster cluster{3, shop_application()};
  cluster.under_faults([&] {
    for (int order = 1; order <= 10; ++order)
      cluster.await_with_retries(
          [&](const services& names) { return place_order(names, std::to_string(order)); });
  });
  EXPECT_EQ(cluster.call(cluster.node(1).services().keyed("cart")["ada"], carts::add{0}).pieces, 10);
}

// This test fails on purpose, so it runs only with --gtest_also_run_disabled_tests.
TEST(shop, DISABLED_buy) {
  explore({.seeds = 50}, [] { ten_orders_give_ten_pieces(buy); });
}

TEST(shop, buy_once) {
  explore({.seeds = 50}, [] { ten_orders_give_ten_pieces(buy_once); });
}
