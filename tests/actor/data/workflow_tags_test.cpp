// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/parts/durable_workflows.hpp"
#include "orders.hpp"

namespace orders {

struct delivery {
  using answer = bool;
  std::vector<std::string> tags{};
  bool restarts = false;
};
BULWARK_FIELDS(delivery)

namespace {

bool deliver(workflow& flow, const delivery& input) {
  for (const auto& tag : input.tags) flow.add_tag(tag);
  flow.sleep(5s);
  if (input.restarts) flow.restart_with(delivery{{"again"}});
  if (input.tags.size() < 8) flow.add_tag("late");
  return true;
}

/// The parameter says whether the tags have an index.
class workflow_tags : public testing::TestWithParam<bool> {
 protected:
  void start(const std::string& id, const delivery& input) {
    cluster.await_with_retries(
        [&](const services& names) { return workflow_client{names}.start(id, input); });
  }
  workflow_page page(const workflow_filter& filter, const std::string& after = {}) {
    return cluster.await_with_retries(
        [&](const services& names) { return list_workflows(names, filter, after); });
  }
  texts ids(const workflow_filter& filter, const std::string& after = {}) {
    texts found;
    for (const auto& listed : page(filter, after).workflows) found.push_back(listed.id);
    return found;
  }

  test_cluster cluster{3,
                       {.parts = {transactions(), durable_workflows({workflow_for<delivery>(deliver)},
                                                                    {.indexes_tags = GetParam()})}},
                       {.partitions = 2}};
};

TEST_P(workflow_tags, select_together_with_the_other_filters) {
  start("c", {{"ada", "oslo"}});
  cluster.advance(6s);
  start("a", {{"ada"}});
  start("b%", {{"oslo", "ada", "ada"}});
  start("d", {{"adam"}});
  cluster.advance(1s);
  EXPECT_THAT(ids({.tags = {"ada"}}), ElementsAre("a", "b%", "c"));
  EXPECT_THAT(ids({.tags = {"ada"}}, "b%25"), ElementsAre("c"));
  EXPECT_THAT(ids({.tags = {"ada"}}, "b"), ElementsAre("b%", "c"));
  EXPECT_THAT(ids({.tags = {"oslo", "ada"}}), ElementsAre("b%", "c"));
  EXPECT_THAT(ids({.tags = {"late"}}), ElementsAre("c"));
  EXPECT_THAT(
      ids({.kind = "delivery", .states = {workflow_state::waiting}, .newer_than = 4s, .tags = {"oslo"}}),
      ElementsAre("b%"));
  const auto verified = cluster.await_with_retries(
      [](const services& names) { return verify_keys(names, "bulwark.workflows"); });
  EXPECT_THAT(verified.problems, IsEmpty());
  EXPECT_EQ(verified.index_entries, GetParam() ? 7 : 0);
}

TEST_P(workflow_tags, are_limited) {
  texts tags{"1", "2", "3", "4", "5", "6", "7", "8"};
  start("restarted", {tags, true});
  tags.emplace_back("9");
  start("many", {tags});
  start("long", {{std::string(201, 'x')}});
  cluster.advance(12s);
  const auto all = page({}).workflows;
  ASSERT_EQ(all.size(), 3);
  EXPECT_THAT(all[0].record.problem, HasSubstr("expected 1 to 200"));
  EXPECT_THAT(all[1].record.problem, HasSubstr("at most 8 tags"));
  EXPECT_THAT(all[2].record.tags, ElementsAre("3", "4", "5", "6", "7", "8", "again", "late"));
}

INSTANTIATE_TEST_SUITE_P(index, workflow_tags, testing::Bool());

}  // namespace

}  // namespace orders
