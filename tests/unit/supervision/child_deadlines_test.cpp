// SPDX-License-Identifier: BSD-3-Clause
// Goal: the times that a spec or an order sets to a child are kept, neither too early nor too late.
// Method: plans under a clock of our own; orders and events are compared.
#include <gmock/gmock.h>

#include <algorithm>

#include "plan_run.hpp"

namespace bulwark {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;
using enum restart_strategy;

TEST(longest_duration, means_never) {
  auto flags = flags_of(one_for_one, 0);
  flags.kill_limit = duration::max();
  auto spec = named("a");
  spec.start_timeout = duration::max();
  spec.shutdown = shutdown_policy::within(duration::max());
  spec.exceeded = exceeded_policy::park(duration::max());
  spec.progress_limit = duration::max();
  plan_run run{flags, {spec}};
  run.slow_to_start = run.deaf = {"a"};
  run.begin();
  run.advance(24h);
  EXPECT_EQ(run.state("a"), "starting");
  run.become_ready("a");
  run.crash("a");
  run.advance(24h);
  EXPECT_EQ(run.state("a"), "parked");
  run.take(plan::restart{"a"});
  run.become_ready("a");
  run.orders();
  EXPECT_EQ(run.terminate("a"), plan_error::none);
  run.advance(24h);
  EXPECT_THAT(run.orders(), ElementsAre("stop a#2"));
}

TEST(start_timeout, does_not_cut_a_stop_short_that_came_first) {
  auto a = named("a");
  a.start_timeout = 2s;
  a.shutdown = shutdown_policy::infinity();
  plan_run run{flags_of(one_for_one), {a}};
  run.slow_to_start = {"a"};
  run.deaf = {"a"};
  run.begin();
  EXPECT_EQ(run.terminate("a"), plan_error::none);
  EXPECT_THAT(run.orders(), ElementsAre("start a#1", "stop a#1", "all_ready"));
  run.advance(1h);
  EXPECT_THAT(run.orders(), IsEmpty());
}

TEST(progress_limit, abandons_and_replaces_a_child_that_stays_within_one_message) {
  auto spec = named("a");
  spec.progress_limit = 1s;
  plan_run run{flags_of(one_for_one), {spec, named("b")}};
  run.begin();
  run.orders();
  run.progress["a"] = 7;  // odd: within a message
  run.advance(1249ms);
  EXPECT_THAT(run.orders(), IsEmpty());
  run.advance(1ms);
  EXPECT_THAT(run.orders(), ElementsAre("kill a#1", "abandon a#1", "start a#2"));
  EXPECT_EQ(std::ranges::count(run.published, event_kind::hung, &supervision_event::kind), 1);
  run.take(plan::child_exited{"a", 1, {exit_kind::killed, "at last"}});
  EXPECT_EQ(run.state("a"), "up");
  EXPECT_THAT(run.orders(), IsEmpty());
}

TEST(progress_limit, is_kept_exactly_whenever_the_message_began) {
  for (const auto idle : {0ms, 1ms, 100ms, 249ms, 620ms}) {
    auto spec = named("a");
    spec.progress_limit = 1s;
    plan_run run{flags_of(one_for_one), {spec}};
    run.begin();
    run.orders();
    run.advance(idle);
    run.progress["a"] = 7;
    run.busy_since = run.now;
    run.advance(999ms);
    EXPECT_THAT(run.orders(), IsEmpty()) << idle.count();
    run.advance(1ms);
    EXPECT_THAT(run.orders(), ElementsAre("kill a#1", "abandon a#1", "start a#2")) << idle.count();
  }
}

TEST(progress_limit, does_not_mind_an_idle_child_nor_one_that_goes_on) {
  auto spec = named("a");
  spec.progress_limit = 1s;
  plan_run run{flags_of(one_for_one), {spec}};
  run.begin();
  run.orders();
  run.progress["a"] = 8;  // even: between messages
  run.advance(1min);
  for (int i = 0; i < 100; ++i) {
    run.progress["a"] += 2;
    run.progress["a"] |= 1;
    run.advance(900ms);
  }
  EXPECT_THAT(run.orders(), IsEmpty());
}

TEST(progress_limit, does_not_count_the_time_in_which_the_whole_process_stood_still) {
  auto spec = named("a");
  spec.progress_limit = 1s;
  plan_run run{flags_of(one_for_one), {spec}};
  run.begin();
  run.orders();
  run.progress["a"] = 7;  // odd: within a message
  run.advance(500ms);
  run.now += 1h;
  run.take(plan::tick{});
  run.advance(100ms);
  EXPECT_THAT(run.orders(), IsEmpty());
  run.advance(1s);
  EXPECT_THAT(run.orders(), ElementsAre("kill a#1", "abandon a#1", "start a#2"));
}

TEST(progress_limit, can_be_as_short_as_a_duration) {
  auto spec = named("a");
  spec.progress_limit = 1ns;
  plan_run run{flags_of(one_for_one), {spec}};
  run.begin();
  run.advance(10ns);
  EXPECT_EQ(run.plan.next_wakeup(), run.now + 1ns);
}

TEST(progress_limit, can_be_given_to_a_child_that_runs_changed_and_taken_away) {
  auto spec = named("a");
  plan_run run{flags_of(one_for_one), {spec}};
  run.begin();
  run.orders();
  run.progress["a"] = 7;  // odd: within a message
  run.advance(1h);
  spec.progress_limit = 1s;
  EXPECT_EQ(run.plan.change(run.plan.flags(), {spec}), "");
  run.advance(999ms);
  EXPECT_THAT(run.orders(), IsEmpty()) << "it counts from the first look";
  run.advance(1ms);
  EXPECT_THAT(run.orders(), ElementsAre("kill a#1", "abandon a#1", "start a#2"));
  spec.progress_limit = 0s;
  EXPECT_EQ(run.plan.change(run.plan.flags(), {spec}), "");
  EXPECT_EQ(run.plan.next_wakeup(), std::nullopt);
  run.advance(1h);
  EXPECT_THAT(run.orders(), IsEmpty());
}

TEST(stop_deadline, bounds_the_stop_of_all_children_and_names_who_is_left) {
  std::vector<child_spec> specs;
  for (const auto* id : {"a", "b", "c", "d"}) {
    specs.push_back(named(id));
    specs.back().shutdown = shutdown_policy::infinity();
  }
  plan_run run{flags_of(one_for_one), specs};
  run.begin();
  run.orders();
  run.deaf = {"c"};
  run.immortal = {"b"};
  const auto begin = run.now;
  run.take(plan::stop_all{8s});
  EXPECT_THAT(run.orders(), ElementsAre("stop d#1", "stop c#1"));
  run.advance(6s);  // three quarters are for an orderly stop
  EXPECT_THAT(run.orders(), ElementsAre("kill a#1", "kill b#1", "kill c#1"));
  run.advance(2s);
  EXPECT_THAT(run.orders(), ElementsAre("abandon b#1", "stopped"));
  EXPECT_EQ(run.now - begin, 8s);
  EXPECT_EQ(run.plan.next_wakeup(), std::nullopt);
}

TEST(stop_deadline, is_brought_forward_by_whoever_is_in_more_of_a_hurry) {
  auto a = named("a"), b = named("b");
  a.shutdown = shutdown_policy::infinity();
  b.shutdown = shutdown_policy::brutal_kill();
  auto flags = flags_of(one_for_one);
  flags.kill_limit = 1h;
  plan_run run{flags, {a, b}};
  run.immortal = {"a", "b"};
  run.begin();
  run.take(plan::stop_all{});
  run.take(plan::stop_all{10min});
  run.take(plan::stop_all{4s});
  run.take(plan::stop_all{1min});
  run.orders();
  run.advance(3s);
  EXPECT_THAT(run.orders(), ElementsAre("kill a#1"));
  run.advance(1s);
  EXPECT_THAT(run.orders(), ElementsAre("abandon a#1", "abandon b#1", "stopped"));
}

}  // namespace
}  // namespace bulwark
