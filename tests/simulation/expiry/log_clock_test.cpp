// SPDX-License-Identifier: BSD-3-Clause
// Goal: each rule of log time holds in isolation, including the rules that only tighten its bounds.
// Method: nodes with separate clocks stamp and apply the entries of one log, in a scripted order.
#include "bulwark/kv/core/log_clock.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>
#include <vector>

namespace bulwark::kv {
namespace {

using namespace std::chrono_literals;

constexpr std::int64_t year_ms = 31'536'000'000;

auto between(std::int64_t low, std::int64_t high) {
  return testing::AllOf(testing::Ge(low), testing::Le(high));
}

/// Initially `a` leads with a running log clock, `b` and `c` have asked for the time, and log time is 0.
class time_of_the_log : public testing::Test {
 protected:
  struct node {
    clock_follower follower;
    double rate = 1;
    std::int64_t wall_error = 0;
    std::size_t applied = 0;
  };

  time_of_the_log() {
    log.push_back({});
    write(a);
    start = write(a);
    for (auto* follower_node : {&b, &c}) ask(*follower_node, a);
  }

  [[nodiscard]] clock_reading clocks(const node& owner) const {
    return {instant{1h * owner.follower.life() + std::chrono::floor<duration>(now * owner.rate)},
            50 * year_ms + now / 1ms + owner.wall_error};
  }
  time_stamp stamp(node& writer) { return writer.follower.stamp(clocks(writer)); }
  /// append() and write() return the log time after the new entry.
  std::int64_t append(const time_stamp& entry_stamp) {
    auto next = log.back();
    next.take(entry_stamp, log.size() > 1);
    log.push_back(next);
    return log.back().time - start;
  }
  std::int64_t write(node& writer) {
    const auto time = append(stamp(writer));
    apply(writer);
    return time;
  }
  void apply(node& target) {
    while (target.applied + 1 < log.size()) target.follower.saw(log[++target.applied], clocks(target).steady);
  }
  void ask(node& requester, node& leader) {
    apply(requester);
    write(leader);
    requester.follower.anchor();
    apply(requester);
  }

  duration now{};
  std::int64_t start = 0;
  std::vector<log_clock> log;
  node a{clock_follower{1}}, b{clock_follower{2}}, c{clock_follower{3}};
};

TEST_F(time_of_the_log, runs_with_the_steady_clock_of_the_leader_whatever_its_wall_clock_does) {
  for (const auto error : {year_ms, -year_ms, std::int64_t{0}}) {
    a.wall_error = error;
    now += 24h;
    EXPECT_EQ(write(a), now / 1ms);
    EXPECT_THAT(log.back().to_wall(log.back().time) - clocks(a).wall, between(0, 1));
  }
}

TEST_F(time_of_the_log, does_not_follow_the_time_of_day_for_a_few_milliseconds) {
  const auto before = log.back().wall_ahead;
  for (const auto error : {log_clock::wall_slack, -log_clock::wall_slack}) {
    a.wall_error = error;
    write(a);
    EXPECT_EQ(log.back().wall_ahead, before);
  }
}

TEST_F(time_of_the_log, is_not_set_back_by_a_stamp_that_was_overtaken) {
  const auto first = stamp(a);
  now += 5s;
  write(a);
  EXPECT_EQ(append(first), 5000);
  EXPECT_EQ(log.back().wall_ahead, log[1].wall_ahead);
}

TEST_F(time_of_the_log, is_carried_through_an_idle_minute_by_the_next_leader) {
  b.wall_error = year_ms;
  now += 1min;
  EXPECT_THAT(write(b), between(59'875, 60'000));
}

TEST_F(time_of_the_log, does_not_leap_by_what_a_fast_follower_has_gained_in_a_day) {
  b.rate = 1.0009;
  for (; now < 24h; now += clock_follower::silence_max) {
    write(a);
    apply(b);
  }
  const auto locked = write(a);
  EXPECT_EQ(write(b), locked) << "although it has not seen the lock";
}

TEST_F(time_of_the_log, forgets_that_the_clock_of_a_follower_was_slewed) {
  b.rate = 1.05;
  for (; now < 100s; now += 100ms) {
    write(a);
    apply(b);
  }
  const auto locked = write(a);
  apply(b);
  EXPECT_EQ(write(b), locked);
}

TEST_F(time_of_the_log, loses_little_by_an_entry_that_reaches_the_next_leader_late) {
  write(a);
  now += 1min;
  apply(b);
  EXPECT_THAT(write(b), between(59'875, 60'000));
}

TEST_F(time_of_the_log, stands_for_what_a_new_leader_has_stamped_before_it_applied_its_first_entry) {
  append(stamp(b));
  now += 3s;
  const auto locked = write(b);
  now += 1s;
  EXPECT_EQ(write(b), locked + 1000);
}

TEST_F(time_of_the_log, does_not_leap_by_a_follower_that_applied_the_first_entry_before_its_leader) {
  append(stamp(b));
  apply(c);
  now += 3s;
  apply(b);
  const auto locked = write(b);
  apply(c);
  EXPECT_EQ(write(c), locked);
}

TEST_F(time_of_the_log, does_not_leap_by_who_has_missed_an_entry_for_which_it_stood) {
  append(stamp(b));
  apply(c);
  now += 3s;
  const auto locked = append(stamp(b));
  EXPECT_EQ(write(c), locked);
}

TEST_F(time_of_the_log, does_not_leap_by_who_has_missed_a_leader) {
  append(stamp(b));
  now += 3s;
  apply(b);
  const auto locked = write(b);
  EXPECT_EQ(write(a), locked);
}

TEST_F(time_of_the_log, is_asked_for_again_by_who_may_have_heard_late_of_a_new_leader) {
  write(b);
  write(b);
  now += 1min;
  apply(c);
  EXPECT_FALSE(c.follower.is_anchored());
  EXPECT_FALSE(stamp(c).trusts_wall);
  ask(c, b);
  EXPECT_TRUE(c.follower.is_anchored());
  EXPECT_EQ(write(c), 60'000);
}

TEST_F(time_of_the_log, goes_by_the_wall_clock_after_all_were_off_and_only_once) {
  now += 24h;
  node restarted{clock_follower{4}};
  apply(restarted);
  EXPECT_THAT(restarted.follower.reckon(clocks(restarted)) - start, between(86'399'999, 86'400'000));
  const auto woke = write(restarted);
  EXPECT_THAT(woke, between(86'399'999 - log_clock::wall_slack, 86'400'000));
  restarted.wall_error = year_ms;
  EXPECT_EQ(write(restarted), woke);
}

TEST_F(time_of_the_log, goes_on_where_it_stood_if_the_wall_clock_is_behind_after_all_were_off) {
  node restarted{clock_follower{4}, 1, -year_ms};
  now += 1h;
  apply(restarted);
  EXPECT_EQ(write(restarted), 0);
  now += 1s;
  EXPECT_EQ(write(restarted), 1000);
}

TEST_F(time_of_the_log, does_not_go_by_the_wall_clock_of_a_restarted_node_that_has_asked) {
  node restarted{clock_follower{4}, 1, year_ms};
  ask(restarted, a);
  EXPECT_EQ(write(restarted), 0);
}

TEST_F(time_of_the_log, does_not_count_from_an_old_stamp_after_all_were_off) {
  const auto waiting = stamp(b);
  now += 3s;
  const auto locked = write(a);
  append(waiting);
  node restarted{clock_follower{4}};
  apply(restarted);
  EXPECT_EQ(write(restarted), locked);
}

TEST_F(time_of_the_log, wants_an_entry_when_a_key_ends_or_after_a_minute) {
  EXPECT_EQ(a.follower.when(start + 700), clocks(a).steady + 700ms);
  EXPECT_EQ(a.follower.when(start + 3'600'000), clocks(a).steady + 1min);
}

TEST_F(time_of_the_log, takes_any_numbers_without_overflow) {
  constexpr auto largest = std::numeric_limits<std::int64_t>::max();
  for (const auto time : {largest, -largest, largest})
    for (const auto wall : {largest, -largest}) {
      const auto before = log.back();
      append({before.life + 1, before.epoch, time, wall, 0, true});
      EXPECT_THAT(log.back().time, between(before.time, std::int64_t{1} << 50));
      EXPECT_GT(log.back().to_wall(largest), 0);
      EXPECT_LT(log.back().from_wall(-largest), 0);
    }
}

}  // namespace
}  // namespace bulwark::kv
