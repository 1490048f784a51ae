// SPDX-License-Identifier: BSD-3-Clause
#include "backup/key_export.hpp"
#include "frontends/json_text.hpp"
#include "orders.hpp"
#include "parts/keys/data_admin.hpp"
#include "parts/keys/key_admin_messages.hpp"
#include "scratch_directory.hpp"
#include "storage/rocks_engine.hpp"
#include "storage/row_directory.hpp"

// Goal: exports and imports are right in the states that only a deploy creates. Method: whole nodes in a test
// cluster. tests/cluster/parts/ledger_export.py runs the commands themselves.
namespace orders {

struct small_quota {
  std::int32_t total = 5;
};
BULWARK_FIELDS(small_quota)

struct large_quota {
  std::int32_t total = 7;
};
BULWARK_FIELDS(large_quota)

namespace {

template <class Quota>
application quota_application() {
  const auto setting = [](keyed_actor<Quota>* self) -> caf::behavior {
    return handlers(self, [self](const edit& change) {
      self->kept().total = change.value.value().total;
      return texts{};
    });
  };
  return {.parts = {keyed_service("order", +setting)}};
}

TEST(key_export, it_has_the_keys_that_returned_to_an_earlier_default) {
  test_cluster cluster{3, quota_application<small_quota>(), {.partitions = 2}};
  for (const auto& [key, total] : {std::pair{"a", 1}, {"a", 5}, {"b", 2}, {"c", 3}, {"c", 5}})
    change(cluster, key, {.value = order{.total = total}});
  cluster.rolling_upgrade(quota_application<large_quota>());
  change(cluster, "d", {.value = order{.total = 4}});
  const auto backup = cluster.node(1).await(cluster.node(1).backup());

  const test::scratch scratch;
  texts exported;
  ASSERT_TRUE(consensus::export_keys(
      [&](const consensus::piece_sink& take) { take(backup); },
      {consensus::rows::make_rocks_engine({}), &consensus::system_files(), scratch.path() / "rows", "export"},
      "order",
      [&](const std::string& key, const packed& state) {
        exported.push_back(key + '=' + std::to_string(unpack<large_quota>(state).total));
      }));
  EXPECT_THAT(exported, ElementsAre("a=5", "b=2", "c=5", "d=4"));
}

TEST(key_import, its_check_does_not_trust_an_unfinished_unique_index) {
  test_cluster cluster{3, order_application({})};
  change(cluster, "blocks", {.value = order{.email = std::string(2000, 'x')}});
  cluster.rolling_upgrade(order_application());
  const auto state = pack(order{.email = "a@example.org"});
  const auto check = [&](const services& names) {
    const std::vector<imported_key> states{{1, {"new"}, {state.bytes}}};
    return administer_key_data(names, {json_value::object{{"action", {"check_import"}},
                                                          {"service", {"order"}},
                                                          {"schema", {state.schema}},
                                                          {"states", as_json(states)}}})
        .value();
  };
  EXPECT_THAT(failure_of(cluster, check), HasSubstr("the unique index on email"));
  change(cluster, "blocks", {.value = order{.email = "a@example.org"}});
  cluster.advance(10s);
  EXPECT_THAT(json_text_of(cluster.await_with_retries(check)), HasSubstr("already has this email"));
}

}  // namespace

}  // namespace orders
