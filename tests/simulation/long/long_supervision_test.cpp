// SPDX-License-Identifier: BSD-3-Clause
// Goal: supervisors, detectors and the group's lists of nodes, names and children work on the thousandth day
// as on the first, and retain no history beyond what they document.
// Method: the same round is repeated with a simulated clock. The last round must give the same results as the
// first, and counters and saved states must not grow.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <deque>

#include "bulwark/supervision/core/event_queue.hpp"
#include "bulwark/supervision/core/failure_detector.hpp"
#include "bulwark/supervision/core/fenced_requests.hpp"
#include "bulwark/supervision/core/registry_watch.hpp"
#include "bulwark/supervision/core/service_fences.hpp"
#include "bulwark/supervision/core/storm_filter.hpp"
#include "plan_run.hpp"
#include "services_fixture.hpp"

namespace bulwark::test {
namespace {

using namespace std::chrono_literals;

std::vector<std::string> without_generations(std::vector<std::string> orders) {
  for (auto& order : orders) order.erase(std::min(order.size(), order.find('#')));
  return orders;
}

// -- supervisors -----------------------------------------------------------------------------------------

TEST(long_supervision, a_child_that_crashes_now_and_then_is_restarted_for_ever) {
  auto steady = named("steady");
  steady.own_limit = restart_limit{2, 60s};
  plan_run run{flags_of(restart_strategy::rest_for_one, 5), {named("first"), steady, named("last")}};
  run.begin();
  std::vector<std::string> baseline;
  run.orders();
  for (int day = 0; day < 20'000; ++day) {
    run.crash(day % 3 == 0 ? "steady" : "last");
    run.advance(40s);
    const auto orders = without_generations(run.orders());
    if (day == 0) baseline = orders;
    ASSERT_TRUE(day % 3 != 0 || orders == baseline) << "day " << day;
    ASSERT_EQ(run.state("steady"), "up") << "day " << day;
    ASSERT_EQ(run.state("last"), "up") << "day " << day;
    run.published.clear();
  }
  EXPECT_EQ(run.why_gave_up, "");
  run.advance(1h);
  EXPECT_EQ(run.plan.next_wakeup(), std::nullopt);
}

TEST(long_supervision, a_budget_counts_what_lies_within_its_window_whatever_came_before) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    random_stream random{seed};
    std::uint32_t intensity = 5;
    duration period = 10s;
    restart_budget budget{intensity, period};
    std::deque<instant> charged;
    instant now{1h};
    for (int i = 0; i < 5000; ++i) {
      now += std::chrono::milliseconds{random.below(random.below(20) == 0 ? 30'000 : 3000)};
      const auto in_window = std::ranges::count_if(charged, [&](instant at) { return now - at <= period; });
      const bool allowed = in_window < static_cast<std::ptrdiff_t>(intensity);
      ASSERT_EQ(budget.charge(now), allowed) << "seed " << seed << ", restart " << i;
      if (allowed) charged.push_back(now);
      if (charged.size() > 100) charged.pop_front();
    }
  }
}

TEST(long_supervision, children_of_a_pool_come_and_go_and_leave_nothing) {
  plan_run run{flags_of(restart_strategy::simple_one_for_one, 100), {named("w", restart_type::transient)}};
  run.begin();
  for (int round = 0; round < 4000; ++round) {
    std::array<std::string, 4> ids;
    for (auto& id : ids) id = run.add();
    run.crash(ids[0]);
    run.crash(ids[1], exit_kind::normal);
    run.advance(10s);
    ASSERT_EQ(run.plan.count_children().active, 3U) << "round " << round;
    for (const auto& id : ids) std::ignore = run.terminate(id);
    ASSERT_EQ(run.plan.count_children(), (child_counts{1, 0, 0, 0})) << "round " << round;
    ASSERT_TRUE(run.plan.which_children().empty()) << "round " << round;
    run.published.clear();
    run.log.clear();
  }
  EXPECT_EQ(run.why_gave_up, "");
  EXPECT_EQ(run.plan.next_wakeup(), std::nullopt);
}

TEST(long_supervision, storms_that_are_over_leave_no_account) {
  storm_filter filter{{.in_full = 3, .period = 10s, .children_max = 8}};
  instant now{1h};
  std::size_t initial_report_count = 0;
  for (int storm = 0; storm < 3000; ++storm) {
    std::vector<supervision_event> reported;
    for (int child = 0; child < 12; ++child)
      for (int crash = 0; crash < 9; ++crash) {
        supervision_event event;
        event.kind = event_kind::exited;
        event.path = "w" + std::to_string(storm % 7 + child);
        event.at = now;
        filter.step(event, reported);
      }
    for (auto due = filter.next_wakeup(); due; due = filter.next_wakeup()) filter.tick(now = *due, reported);
    if (storm == 0) initial_report_count = reported.size();
    ASSERT_EQ(reported.size(), initial_report_count) << "storm " << storm;
    now += 1min;
  }
}

// -- failure detection and membership --

/// Returns how long it takes the detector to suspect a peer that falls silent now.
duration time_to_suspicion(failure_detector& detector, instant now) {
  std::vector<peer_change> changes;
  for (const auto begin = now; now < begin + 10s; now += 1ms) {
    detector.judge(now, changes);
    if (detector.state(1) != peer_state::up) return now - begin;
  }
  return 10s;
}

TEST(long_supervision, a_detector_judges_after_a_month_as_after_a_minute) {
  for (const auto kind : {detector_kind::fixed, detector_kind::phi}) {
    random_stream random{3};
    failure_detector detector{{.kind = kind}, {1}, instant{1h}};
    instant now{1h};
    std::vector<peer_change> changes;
    const auto listen = [&](int beats) {
      for (int i = 0; i < beats; ++i) {
        now += 98ms + std::chrono::microseconds{random.below(4000)};
        detector.heard(1, evidence::beat, now, changes);
        detector.judge(now, changes);
      }
      changes.clear();
    };
    listen(600);
    auto copy = detector;
    const auto baseline = time_to_suspicion(copy, now);
    for (int month = 0; month < 10; ++month) {
      listen(60'000);
      // Others are watched for a while.
      for (std::uint32_t other = 2; other < 200; ++other) detector.watch({1, other}, now);
      copy = detector;
      const auto detection_time = time_to_suspicion(copy, now);
      EXPECT_NEAR(static_cast<double>(detection_time.count()), static_cast<double>(baseline.count()), 5e6)
          << to_string(kind) << ", month " << month;
    }
    EXPECT_EQ(detector.state(1), peer_state::up);
  }
}

/// Starts and stops nodes with their names and children. The rounds differ only in their incarnations.
void run_day(services_world& world, registry_watch& watches, std::uint64_t day) {
  std::vector<watch_event> events;
  for (std::uint32_t node = 1; node <= 5; ++node) {
    const node_life life{node, day + 1};
    world.enter(life);
    const auto name = "s" + std::to_string(node);
    const auto token = world.claim(name, life, 1);
    ASSERT_GT(token, 0U) << "day " << day;
    watches.add(day * 10 + node, name, token, world.group.names(), events);
    const auto child = "job" + std::to_string(node);
    world.tell(placing::command{placing::place{child}});
    world.tell(placing::command{placing::decline{child, life}});
    ASSERT_GT(world.claim(placement::child_name(child), life, 1), 0U) << "day " << day;
    world.tell(placing::command{placing::report_load{life, 100 * node}});
  }
  const auto accused = world.group.nodes().observers_of(5);
  for (const auto observer : accused)
    world.tell(members::command{members::accuse{{observer, day + 1}, {5, day + 1}, 0}});
  for (std::uint32_t node = 1; node <= 5; ++node) world.bring_down({node, day + 1});
  for (std::uint32_t node = 1; node <= 5; ++node)
    world.tell(placing::command{placing::forget{"job" + std::to_string(node)}});
  watches.resynced(world.group.names(), events);
  ASSERT_EQ(events.size(), 5U) << "day " << day;
  ASSERT_EQ(watches.size(), 0U) << "day " << day;
  ASSERT_EQ(world.group.names().size(), 0U) << "day " << day;
}

TEST(long_supervision, the_state_of_the_group_does_not_grow_with_those_who_are_gone) {
  services_world world;
  registry_watch watches;
  constexpr std::uint64_t days = 2500;
  std::size_t size_at_first = 0;
  for (std::uint64_t day = 1; day <= days; ++day) {
    ASSERT_NO_FATAL_FAILURE(run_day(world, watches, day));
    // By then the history and the list of ended tokens are as long as they get.
    if (day == 300) size_at_first = world.group.save().size();
  }
  EXPECT_NEAR(static_cast<double>(world.group.save().size()), static_cast<double>(size_at_first),
              0.02 * static_cast<double>(size_at_first));
  membership_group restored;
  ASSERT_TRUE(restored.restore(world.group.save()));
  EXPECT_EQ(restored.save(), world.group.save());
}

// -- services on other nodes --

TEST(long_supervision, requests_that_were_refused_by_a_fence_find_room_for_ever) {
  random_stream random{11};
  fenced_requests<int> waiting{50};
  instant now{1h};
  std::uint64_t added = 0, removed = 0;
  for (std::uint64_t binding = 1; binding <= 20'000; ++binding, now += 1s) {
    for (int i = 0; i < 10; ++i, ++added) {
      const auto name = "s" + std::to_string(random.below(4));
      ASSERT_FALSE(waiting.put(name, binding, now + 3s, i)) << "binding " << binding << " finds no room";
    }
    removed += waiting.take_for("s0", binding + 1).size() + waiting.take_all("s1").size();
    removed += waiting.take_late(now).size();
    ASSERT_EQ(waiting.size(), added - removed) << "binding " << binding;
  }
  removed += waiting.take_everything().size();
  EXPECT_EQ(removed, added);
  EXPECT_EQ(waiting.size(), 0U);
}

TEST(long_supervision, fences_go_with_what_they_stood_before) {
  services_world world;
  service_fences fences{100ms};
  for (std::uint64_t service = 1; service <= 20'000; ++service) {
    std::vector<fencing::effect> effects;
    const node_life self{1, 1};
    const auto step = [&](const fencing::event& input) {
      fences.step(input, self, &world.group, world.now, effects);
    };
    step(fencing::wanted{"s", service});
    step(fencing::serves{"s", service + 1});
    world.now += 1s;
    step(fencing::looked{});
    ASSERT_EQ(effects.size(), 2U) << "service " << service;
    ASSERT_EQ(fences.size(), 0U) << "service " << service;
  }
}

TEST(long_supervision, a_slow_reader_of_events_loses_the_oldest_and_is_told_how_many) {
  event_queue queue{100};
  std::uint64_t pushed = 0, seen = 0;
  for (int round = 0; round < 20'000; ++round) {
    for (int i = 0; i < 37; ++i, ++pushed) queue.push({});
    if (round % 5 != 0) continue;
    const auto batch = queue.take(1000);
    seen += batch.lost + batch.events.size();
    ASSERT_EQ(seen, pushed) << "round " << round;
    ASSERT_EQ(queue.size(), 0U);
  }
}

}  // namespace
}  // namespace bulwark::test
