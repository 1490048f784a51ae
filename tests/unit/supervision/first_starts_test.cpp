// SPDX-License-Identifier: BSD-3-Clause
// Goal: if first starts are retried, a child that fails to start keeps no other child from serving, and
// starts once it can. By default, the failure stops its supervisor, as in OTP.
// Method: children fail to start for a while, under each strategy.
#include <gmock/gmock.h>

#include "plan_run.hpp"

namespace bulwark {
namespace {

using namespace std::chrono_literals;
using testing::Contains;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::Not;

supervisor_flags retrying_flags(restart_strategy strategy) {
  auto flags = flags_of(strategy, 2);
  flags.retry_first_starts = true;
  return flags;
}

child_spec needing(std::string id, std::string other) {
  auto spec = named(std::move(id));
  spec.depends_on = {std::move(other)};
  return spec;
}

TEST(first_starts, that_fail_end_their_supervisor_unless_told_otherwise) {
  plan_run run{flags_of(restart_strategy::one_for_one), {named("a"), named("b")}};
  run.broken = {"b"};
  run.begin();
  EXPECT_THAT(run.orders(), ElementsAre("start a#1", "start b#1", "stop a#1", "gave_up"));
}

TEST(first_starts, that_are_tried_again_hold_up_nobody_and_cost_the_others_nothing) {
  plan_run run{retrying_flags(restart_strategy::one_for_one), {named("a"), named("b"), named("c")}};
  run.broken = {"b"};
  run.begin();
  EXPECT_THAT(run.orders(), ElementsAre("start a#1", "start b#1", "start c#1", "all_ready"));
  run.advance(10min);
  EXPECT_EQ(run.state("b"), "waiting");
  EXPECT_GT(run.plan.find_child("b")->generation, 100u);
  EXPECT_EQ(run.plan.find_child("b")->last_reason, "broken");
  run.broken.clear();
  run.advance(5s);
  EXPECT_EQ(run.state("b"), "up");
  EXPECT_EQ(run.plan.find_child("a")->generation, 1u);
  EXPECT_EQ(run.plan.find_child("c")->generation, 1u);
  EXPECT_THAT(run.orders(), Not(Contains("all_ready"))) << "that is told once";
}

TEST(first_starts, that_are_tried_again_leave_the_budget_to_real_restarts) {
  plan_run run{retrying_flags(restart_strategy::one_for_one), {named("a"), named("b")}};
  run.broken = {"b"};
  run.begin();
  run.advance(2s);
  run.crash("a");
  run.crash("a");
  EXPECT_THAT(run.why_gave_up, IsEmpty());
  run.broken.clear();
  run.advance(1min);
  run.broken = {"b"};
  run.crash("b");  // From now on, its failures count as ordinary restarts.
  run.advance(1min);
  EXPECT_THAT(run.why_gave_up, testing::HasSubstr("more than 2 restarts"));
}

TEST(first_starts, that_are_tried_again_keep_those_behind_them_in_a_group_waiting_and_the_others_running) {
  for (const auto strategy : {restart_strategy::rest_for_one, restart_strategy::one_for_all}) {
    plan_run run{retrying_flags(strategy), {named("a"), named("b"), named("c")}};
    run.broken = {"b"};
    run.begin();
    EXPECT_THAT(run.orders(), ElementsAre("start a#1", "start b#1", "all_ready"));
    run.advance(1min);
    EXPECT_EQ(run.state("c"), "waiting");
    run.broken.clear();
    run.advance(5s);
    EXPECT_EQ(run.state("b") + ' ' + run.state("c"), "up up");
    EXPECT_EQ(run.plan.find_child("a")->generation, 1u);
    EXPECT_THAT(run.orders(), Not(Contains("all_ready")));
  }
}

TEST(first_starts, that_are_tried_again_keep_those_waiting_that_depend_on_them) {
  plan_run run{retrying_flags(restart_strategy::one_for_one),
               {named("a"), needing("b", "a"), needing("c", "b"), named("d")}};
  run.broken = {"a"};
  run.begin();
  EXPECT_THAT(run.orders(), ElementsAre("start a#1", "start d#1", "all_ready"));
  run.broken.clear();
  run.advance(5s);
  EXPECT_EQ(run.state("b") + ' ' + run.state("c"), "up up");
}

TEST(first_starts, that_are_slow_are_still_waited_for) {
  plan_run run{retrying_flags(restart_strategy::one_for_one), {named("a"), named("b")}};
  run.broken = {"a"};
  run.slow_to_start = {"b"};
  run.begin();
  run.advance(1min);
  EXPECT_THAT(run.orders(), Not(Contains("all_ready")));
  run.become_ready("b");
  EXPECT_THAT(run.orders(), ElementsAre("all_ready"));
}

TEST(first_starts, are_a_choice_of_each_child) {
  auto retrying_child = named("a"), strict_child = named("b");
  retrying_child.retry_first_start = true;
  strict_child.retry_first_start = false;
  plan_run strict_run{flags_of(restart_strategy::one_for_one), {retrying_child, named("c")}};
  strict_run.broken = {"a"};
  strict_run.begin();
  EXPECT_THAT(strict_run.orders(), ElementsAre("start a#1", "start c#1", "all_ready"));
  plan_run retrying_run{retrying_flags(restart_strategy::one_for_one), {named("a"), strict_child}};
  retrying_run.broken = {"b"};
  retrying_run.begin();
  EXPECT_THAT(retrying_run.why_gave_up, testing::HasSubstr("\"b\" failed to start: broken"));
}

TEST(first_starts, that_are_tried_again_follow_rules_and_limits_of_their_own) {
  auto ruled = named("a"), limited = named("b"), escalating = named("c");
  ruled.rules = {{.category = "broken", .then = directive::stop}};
  limited.own_limit = restart_limit{3, 1min};
  limited.exceeded = exceeded_policy::stop();
  escalating.rules = {{.category = "broken", .then = directive::escalate}};
  plan_run run{retrying_flags(restart_strategy::one_for_one), {ruled, limited, named("d")}};
  run.broken = {"a", "b"};
  run.begin();
  run.advance(1min);
  EXPECT_EQ(run.state("a") + ' ' + run.state("b") + ' ' + run.state("d"), "down down up");
  EXPECT_EQ(run.plan.find_child("a")->generation, 1u);
  EXPECT_EQ(run.plan.find_child("b")->generation, 4u);
  plan_run other{retrying_flags(restart_strategy::one_for_one), {escalating}};
  other.broken = {"c"};
  other.begin();
  EXPECT_THAT(other.why_gave_up, testing::HasSubstr("its rules escalate the failure"));
}

TEST(first_starts, of_temporary_children_are_never_tried_again) {
  plan_run run{retrying_flags(restart_strategy::one_for_one),
               {named("a", restart_type::temporary), named("b")}};
  run.broken = {"a"};
  run.begin();
  EXPECT_THAT(run.orders(), ElementsAre("start a#1", "drop a", "start b#1", "all_ready"));
}

TEST(first_starts, of_children_that_are_ordered_are_tried_again_if_their_specs_say_so) {
  plan_run run{retrying_flags(restart_strategy::one_for_one), {}};
  run.begin();
  run.broken = {"a", "b"};
  auto retrying_child = named("b");
  retrying_child.retry_first_start = true;
  EXPECT_EQ(run.start(named("a")), plan_error::none);
  EXPECT_EQ(run.start(retrying_child), plan_error::none);
  EXPECT_EQ(run.state("a"), "no such child");
  EXPECT_EQ(run.state("b"), "waiting");
  run.broken.clear();
  run.advance(5s);
  EXPECT_EQ(run.state("b"), "up");
}

TEST(first_starts, that_are_tried_again_end_with_an_order) {
  plan_run run{retrying_flags(restart_strategy::one_for_one), {named("a")}};
  run.broken = {"a"};
  run.begin();
  EXPECT_EQ(run.restart("a"), plan_error::restarting);
  EXPECT_EQ(run.terminate("a"), plan_error::none);
  run.advance(1min);
  EXPECT_EQ(run.state("a"), "down");
  run.broken.clear();
  EXPECT_EQ(run.restart("a"), plan_error::none);
  EXPECT_EQ(run.state("a"), "up");
}

}  // namespace
}  // namespace bulwark
