// SPDX-License-Identifier: BSD-3-Clause
#include "keyed/table_reads.hpp"
#include "orders.hpp"

// Goal: indexes find keys, also while deploys add and remove them, and every mistake gets an error that names
// its cause. Method: whole nodes in a test cluster. against_sqlite_test.cpp compares the results at large.
namespace orders {

struct longer_order {
  std::string customer{};
  std::int32_t priority = 5;
};
BULWARK_FIELDS(longer_order)

struct short_order {
  std::string customer{};
};
BULWARK_FIELDS(short_order)

struct odd_order {
  std::map<std::string, int> counts{};
  std::vector<int> sizes{}, weights{};
};
BULWARK_FIELDS(odd_order)

namespace {

template <class State>
caf::behavior naming(keyed_actor<State>* self) {
  return handlers(self, [self](const edit& change) {
    if constexpr (requires { self->kept().customer; }) self->kept().customer = change.value.value().customer;
    return texts{};
  });
}

void add_orders(test_cluster& cluster, int count) {
  const auto node = cluster.node(1);
  for (int number = 0; number < count; ++number) {
    node.start(send(node.services(), 'o' + std::to_string(number), {.value = order{"ada", number}}));
    cluster.wait_for_calls(50);
  }
  cluster.wait_for_calls();
}

std::uint64_t count(test_cluster& cluster, const query& wanted) {
  return cluster.await_with_retries(
      [&](const services& names) { return count_keys(names, "order", wanted); });
}

std::string refusal_of(test_cluster& cluster, const query& wanted) {
  return failure_of(cluster, [&](const services& names) { return find_keys(names, "order", wanted); });
}

const auto of_ada = query{}.where(&order::customer, "ada");

using queries = every_layout;
INSTANTIATE_TEST_SUITE_P(layouts, queries, testing::Range(0, 3), layout_name);

TEST_P(queries, they_follow_every_change_and_start_no_actor) {
  test_cluster cluster{3, order_application({.idle = 1s, .indexes = all_indexes()}), layout()};
  add_orders(cluster, 12);
  change(cluster, "o3", {.value = order{"bob", 3}});
  change(cluster, "o4", {.erases = true});
  cluster.advance(3s);
  started_actors = 0;
  EXPECT_THAT(find(cluster, of_ada.above(&order::total, 1).at_most(&order::total, 6)),
              ElementsAre("o2", "o5", "o6"));
  EXPECT_THAT(find(cluster, of_ada.descending().limit(2)), ElementsAre("o11", "o10"));
  EXPECT_EQ(count(cluster, of_ada), 10U);
  EXPECT_EQ(verified(cluster).index_entries, 4 * 11U);
  EXPECT_EQ(started_actors, 0);
}

TEST_P(queries, a_deploy_adds_and_removes_an_index_while_keys_change) {
  test_cluster cluster{3, order_application({}), layout()};
  add_orders(cluster, 300);
  const auto indexed = order_application({.indexes = {index_by(&order::customer, &order::total)}});
  cluster.upgrade(2, indexed);
  // The nodes with the old program maintain the index, too.
  for (int number = 0; number < 20; ++number)
    change(cluster, 'o' + std::to_string(number), {.value = order{"bob", number}});
  const auto count_on_2 = [&] {
    return cluster.node(2).await(
        count_keys(cluster.node(2).services(), "order", of_ada).retry({.tries = 20}));
  };
  EXPECT_EQ(count_on_2(), 280U);
  cluster.advance(test::sized(70s, 200s));
  change(cluster, "o20", {.erases = true});
  EXPECT_EQ(count_on_2(), 279U);
  EXPECT_EQ(verified(cluster).index_entries, 299U);

  cluster.upgrade(2, order_application({}));
  cluster.advance(75s);
  EXPECT_EQ(verified(cluster).index_entries, 0U);
  change(cluster, "o21", {.erases = true});
  cluster.rolling_upgrade(indexed);
  EXPECT_EQ(count(cluster, of_ada), 278U);
}

TEST_P(queries, they_show_a_transaction_as_soon_as_it_is_acknowledged) {
  test_cluster cluster{3, order_application(), layout()};
  cluster.slow_disk(3, 30ms);
  cluster.set_network({.delay = 2ms});
  const auto node = cluster.node(1);
  for (int number = 0; number < 12; ++number) {
    const auto customer = std::to_string(number);
    const edit created{.value = order{customer}};
    const auto search = [&](const texts&) {
      return find_keys(node.services(), "order", query{}.where(&order::customer, customer));
    };
    const auto page = node.await(
        send_together(node.services(), customer, {{customer + 'a', created}, {customer + 'b', created}})
            .then(search));
    EXPECT_THAT(keys_of(page), ElementsAre(customer + 'a', customer + 'b'));
  }
}

TEST(query_errors, they_name_the_index_to_declare_or_the_mistake) {
  test_cluster cluster{1, order_application()};
  EXPECT_THAT(refusal_of(cluster, of_ada.where(&order::state, stage::paid).order_by(&order::weight)),
              HasSubstr("add index_by(&order::customer, &order::state, &order::weight) to"));
  EXPECT_THAT(refusal_of(cluster, query{}.where(zip, 1)), HasSubstr("index_by(\"address.zip\")"));
  EXPECT_THAT(refusal_of(cluster, of_ada.above(&order::total, 1).below(&order::weight, 2)),
              HasSubstr("both total and weight"));
  EXPECT_THAT(refusal_of(cluster, query{}.above(&order::tags, "a")), HasSubstr("tags is a list"));
  EXPECT_THAT(refusal_of(cluster, of_ada.where(&order::customer, "bob")),
              HasSubstr("two values for customer"));
  EXPECT_THAT(refusal_of(cluster, query{}), HasSubstr("use a scan"));
  EXPECT_THAT(refusal_of(cluster, of_ada.limit(1001)), HasSubstr("expected 1 to 1000"));
  EXPECT_THAT(refusal_of(cluster, of_ada.after("no cursor")), HasSubstr("the cursor is invalid"));
  EXPECT_THAT(refusal_of(cluster, of_ada.after(consensus::keys::encode_cursor("other"))),
              HasSubstr("belongs to another query"));
  EXPECT_THAT(refusal_of(cluster, of_ada.where(key_field<order, std::int64_t>{"total"}, 1)),
              HasSubstr("expected int32"));
}

TEST(query_errors, a_node_does_not_start_with_an_index_that_cannot_work) {
  const auto problem_with = [](const consensus::index_declaration& index) -> std::string {
    try {
      static_cast<void>(consensus::key_host_child(
          {}, keyed_kind_of("odd", {.indexes = {index, index}}, naming<odd_order>), {}));
      return "it starts";
    } catch (const std::invalid_argument& problem) {
      return problem.what();
    }
  };
  EXPECT_THAT(problem_with(index_by("size")),
              HasSubstr("no field \"size\"; expected one of counts, sizes, weights"));
  EXPECT_THAT(problem_with(index_by(&odd_order::counts)), HasSubstr("its type is map"));
  EXPECT_THAT(problem_with(index_by(&odd_order::sizes, &odd_order::weights)), HasSubstr("two lists"));
  EXPECT_THAT(problem_with(index_by(&order::total)),
              HasSubstr("another type than the service's state odd_order"));
  EXPECT_THAT(problem_with(index_by(&odd_order::sizes)), HasSubstr("the index on sizes twice"));
}

TEST(query_limits, a_state_beyond_them_is_refused_and_an_older_one_only_delays_its_index) {
  const order too_long{std::string(2000, 'x')};
  test_cluster cluster{3, order_application({})};
  change(cluster, "old", {.value = too_long});
  cluster.rolling_upgrade(order_application());
  EXPECT_THAT(failure_of(cluster, "new", {.value = too_long}),
              HasSubstr("bytes in one entry for the index on customer, total"));
  order tagged;
  for (int tag = 0; tag < 257; ++tag) tagged.tags.push_back(std::to_string(tag));
  EXPECT_THAT(failure_of(cluster, "new", {.value = tagged}), HasSubstr("257 different values"));

  cluster.advance(15s);
  EXPECT_THAT(warnings_of(cluster), HasSubstr("the key \"old\" cannot be indexed"));
  EXPECT_THAT(refusal_of(cluster, of_ada), HasSubstr("63 of 64 shards"));
  EXPECT_THAT(find(cluster, query{}.where(&order::state, stage::open)), ElementsAre("old"));
  change(cluster, "old", {.value = order{too_long.customer, 1}});
  change(cluster, "old", {.value = order{"ada"}});
  cluster.advance(10s);
  EXPECT_THAT(find(cluster, of_ada), ElementsAre("old"));
  EXPECT_THAT(warnings_of(cluster), testing::Not(HasSubstr("index")));
}

TEST(query_upgrades, keys_from_before_a_field_are_indexed_by_its_default) {
  test_cluster cluster{3, {.parts = {keyed_service("order", naming<short_order>)}}};
  change(cluster, "old", {.value = order{"ada"}});
  cluster.rolling_upgrade({.parts = {keyed_service("order", naming<longer_order>,
                                                   {.indexes = {index_by(&longer_order::priority)}})}});
  const auto page = cluster.await_with_retries([](const services& names) {
    return find_keys(names, "order", key_query<longer_order>{}.where(&longer_order::priority, 5));
  });
  ASSERT_EQ(page.entries.size(), 1U);
  EXPECT_EQ(page.entries.front().state.customer, "ada");
}

TEST(query_upgrades, indexes_begin_when_the_upgrade_of_bulwark_is_finalized) {
  test_cluster cluster{3, order_application(), {.starts_unfinalized = true}};
  change(cluster, "a", {.value = order{"ada"}});
  EXPECT_THAT(refusal_of(cluster, of_ada), HasSubstr("upgrade finalize"));
  EXPECT_THAT(failure_of(cluster, "a", {.value = order{.email = "a@example.org"}}), HasSubstr("finalized"));
  EXPECT_THAT(failure_of(cluster, "a", {.items = {{.value = "lost"}}}), HasSubstr("finalized"));
  cluster.finalize_upgrade();
  EXPECT_THAT(find(cluster, of_ada), ElementsAre("a"));
}

TEST(typed_conditions, a_time_that_is_finer_than_its_field_is_compared_exactly) {
  using bulwark::detail::key_comparison;
  test_cluster cluster{1, order_application({.indexes = {index_by(&order::delivered)}})};
  change(cluster, "a", {.value = order{.delivered = std::chrono::sys_seconds{1s}}});
  const auto count = [&](key_comparison compares, const std::string& seconds) {
    const bulwark::detail::untyped_query wanted{
        {{{"delivered", "delivered"}, compares, {}, "1970-01-01T00:00:" + seconds + 'Z'}}};
    return cluster.await_with_retries(
        [&](const services& names) { return bulwark::detail::count_matches(names, "order", wanted); });
  };
  EXPECT_EQ(count(key_comparison::at_least, "01.000"), 1U);
  EXPECT_EQ(count(key_comparison::at_least, "01.5"), 0U);
  EXPECT_EQ(count(key_comparison::below, "01.000"), 0U);
  EXPECT_EQ(count(key_comparison::below, "01.5"), 1U);
}

}  // namespace

}  // namespace orders
