// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/refuse.hpp"
#include "orders.hpp"

// Goal: a unique value has at most one owner, and a free one can be taken. Method: whole nodes in a test
// cluster, with concurrent claims and faults.
namespace orders {

namespace {

edit with_email(const std::string& email) { return {.value = order{.customer = "ada", .email = email}}; }

texts owners_of(test_cluster& cluster, const std::string& email) {
  return find(cluster, query{}.where(&order::email, email));
}

using unique_values = every_layout;
INSTANTIATE_TEST_SUITE_P(layouts, unique_values, testing::Range(0, 3), layout_name);

TEST_P(unique_values, concurrent_claims_on_all_nodes_have_exactly_one_winner) {
  test_cluster cluster{3, order_application(), layout()};
  cluster.set_network({.delay = 1ms});
  for (int round = 0; round < test::sized(6, 40); ++round) {
    const auto email = std::to_string(round) + "@example.org";
    std::map<std::string, call_handle<texts>> calls;
    for (std::uint32_t rival = 0; rival < 12; ++rival) {
      const auto node = cluster.node(rival % 3 + 1);
      const auto key = email + std::to_string((rival * 7 + round) % 12);
      calls[key] = node.start(rival % 4 == 0 ? send_together(node.services(), key, {{key, with_email(email)}})
                                             : send(node.services(), key, with_email(email)));
      cluster.advance(round * 200us);
    }
    cluster.wait_for_calls();
    texts winners;
    for (const auto& [key, call] : calls) {
      if (call->value) winners.push_back(key);
      if (call->value) continue;
      EXPECT_EQ(bulwark::detail::refusal_in(*call->error),
                std::pair(409U, std::string{"this email is already taken"}))
          << error_sentence(*call->error);
    }
    EXPECT_EQ(winners.size(), 1U);
    EXPECT_EQ(owners_of(cluster, email), winners);
  }
  EXPECT_EQ(verified(cluster).keys, test::sized(6U, 40U));
}

TEST_P(unique_values, a_value_is_free_again_after_a_change_an_erasure_or_a_rollback) {
  test_cluster cluster{3, order_application(), layout()};
  change(cluster, "a", with_email("1"));
  change(cluster, "a", with_email("2"));
  change(cluster, "b", with_email("1"));
  EXPECT_THAT(failure_of(cluster, "b", {.value = order{.email = "2"}, .items = {{.value = "lost"}}}),
              HasSubstr("email"));
  EXPECT_THAT(history_of(cluster, "b").items, IsEmpty());
  change(cluster, "a", {.erases = true});
  const auto rejected = [](const services& names) {
    return send_together(names, "rejected", {{"c", with_email("2")}, {"d", with_email("1")}});
  };
  EXPECT_THAT(failure_of(cluster, rejected), HasSubstr("this email is already taken"));
  change(cluster, "e", with_email("2"));
  change(cluster, "f", with_email(""));
  change(cluster, "g", with_email(""));
  EXPECT_THAT(find(cluster, query{}.order_by(&order::email)), ElementsAre("f", "g", "b", "e"));
  EXPECT_EQ(verified(cluster).keys, 4U);
}

TEST_P(unique_values, a_transaction_that_gives_a_value_twice_is_refused_at_once) {
  test_cluster cluster{3, order_application(), layout()};
  change(cluster, "first", with_email("other"));
  const auto began = cluster.elapsed();
  for (const auto& keys : {texts{"a", "b"}, texts{"d", "c"}}) {
    const auto twice = [&](const services& names) {
      return send_together(names, keys[0], {{keys[0], with_email("1")}, {keys[1], with_email("1")}});
    };
    EXPECT_THAT(failure_of(cluster, twice), HasSubstr("this email is already taken"));
  }
  change(cluster, "e", with_email("1"));
  EXPECT_LT(cluster.elapsed() - began, 1s);
  EXPECT_EQ(verified(cluster).keys, 2U);
}

TEST(unique_claims, a_refused_message_does_not_block_its_outbox) {
  test_cluster cluster{3, order_application()};
  change(cluster, "a", with_email("taken"));
  for (const auto* email : {"taken", "free"})
    cluster.call(cluster.node(1).services().keyed("order")["sender"], forward{"b", with_email(email)});
  cluster.advance(2s);
  EXPECT_THAT(owners_of(cluster, "free"), ElementsAre("b"));
}

TEST(unique_claims, the_duplicates_from_before_the_index_are_reported) {
  test_cluster cluster{3, order_application({})};
  for (const auto* key : {"a", "b"}) change(cluster, key, with_email("shared"));
  cluster.rolling_upgrade(order_application());
  cluster.advance(15s);
  EXPECT_THAT(warnings_of(cluster), HasSubstr("the keys \"a\" and \"b\" have the same email"));
  EXPECT_THAT(cluster.node(1).await(verify_keys(cluster.node(1).services(), "order")).problems,
              ElementsAre(HasSubstr("same email")));
  EXPECT_THAT(failure_of(cluster, "c", with_email("shared")), HasSubstr("already taken"));
  change(cluster, "a", {.value = order{.customer = "bob", .email = "shared"}});
  change(cluster, "b", with_email("own"));
  cluster.advance(30s);
  EXPECT_THAT(warnings_of(cluster), testing::Not(HasSubstr("email")));
}

TEST(unique_claims, an_unfinished_index_grants_no_value) {
  test_cluster cluster{1, order_application({}), {.moves_keys_to_disk = true}};
  const auto node = cluster.node(1);
  for (int key = 0; key < 3000; ++key) {
    node.start(send(node.services(), std::to_string(key), with_email(std::to_string(key))));
    cluster.wait_for_calls(100);
  }
  change(cluster, "oversized", with_email(std::string(2000, 'x')));
  cluster.wait_for_calls();
  cluster.upgrade(1, order_application({.indexes = {unique_index(&order::email)}}));
  for (int key = 0; key < 3000; key += 300)
    EXPECT_THAT(failure_of(cluster, "new", with_email(std::to_string(key))), HasSubstr("already taken"));
  EXPECT_THAT(failure_of(cluster, "new", with_email("free")), HasSubstr("a finished index"));
  change(cluster, "oversized", with_email("short"));
  cluster.advance(30s);
  change(cluster, "new", with_email("free"));
  EXPECT_EQ(verified(cluster).index_entries, 3002U);
}

TEST(unique_claims, no_fault_gives_a_value_twice_or_leaves_it_claimed) {
  explore({.seeds = test::sized(4U, 60U)}, [] {
    test_cluster cluster{3, order_application(), {.partitions = 2}};
    cluster.under_faults([&] {
      for (int step = 0; step < 150; ++step) {
        const auto node = cluster.any_live_node();
        const auto key = 'k' + std::to_string(step * 5 % 9);
        const auto message = with_email(std::to_string(step / 3 % 11));
        node.start(step % 4 == 0 ? send_together(node.services(), std::to_string(step), {{key, message}})
                                 : send(node.services(), key, message));
        if (step % 3 != 2) continue;
        cluster.advance(150ms);
      }
    });
    cluster.advance(5s);
    const auto checked = verified(cluster);
    EXPECT_EQ(checked.index_entries, 4 * checked.keys);
    for (int value = 0; value < 11; ++value)
      if (const auto email = std::to_string(value); owners_of(cluster, email).empty())
        change(cluster, "late" + email, with_email(email));
  });
}

}  // namespace

}  // namespace orders
