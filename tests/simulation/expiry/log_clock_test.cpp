// SPDX-License-Identifier: BSD-3-Clause
// Goal: each rule of the log's time holds by itself, also those that only make its bounds tight.
// Method: nodes with clocks of their own stamp and apply the entries of one log, in an order given by hand.
#include "bulwark/kv/core/log_clock.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>
#include <vector>

namespace bulwark::kv {
namespace {

using namespace std::chrono_literals;

constexpr std::int64_t year_ms = 31'536'000'000;

auto between(std::int64_t least, std::int64_t most) {
  return testing::AllOf(testing::Ge(least), testing::Le(most));
}

/// `a` leads, and its time runs; `b` and `c` have asked the time. The log stands at 0.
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
    for (auto* one : {&b, &c}) ask(*one, a);
  }

  [[nodiscard]] clock_reading clocks(const node& of) const {
    return {instant{1h * of.follower.life() + std::chrono::floor<duration>(now * of.rate)},
            50 * year_ms + now / 1ms + of.wall_error};
  }
  time_stamp stamp(node& by) { return by.follower.stamp(clocks(by)); }
  /// These two return the time behind the entry.
  std::int64_t append(const time_stamp& what) {
    auto next = log.back();
    next.take(what, log.size() > 1);
    log.push_back(next);
    return log.back().time - start;
  }
  std::int64_t write(node& by) {
    const auto time = append(stamp(by));
    apply(by);
    return time;
  }
  void apply(node& at) {
    while (at.applied + 1 < log.size()) at.follower.saw(log[++at.applied], clocks(at).steady);
  }
  void ask(node& who, node& leader) {
    apply(who);
    write(leader);
    who.follower.anchor();
    apply(who);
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
  for (; now < 24h; now += clock_follower::silence_max) write(a), apply(b);
  const auto locked = write(a);
  EXPECT_EQ(write(b), locked) << "although it has not seen the lock";
}

TEST_F(time_of_the_log, forgets_that_the_clock_of_a_follower_was_slewed) {
  b.rate = 1.05;
  for (; now < 100s; now += 100ms) write(a), apply(b);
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
  write(b), write(b);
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
  node again{clock_follower{4}};
  apply(again);
  EXPECT_THAT(again.follower.reckon(clocks(again)) - start, between(86'399'999, 86'400'000));
  const auto woke = write(again);
  EXPECT_THAT(woke, between(86'399'999 - log_clock::wall_slack, 86'400'000));
  again.wall_error = year_ms;
  EXPECT_EQ(write(again), woke);
}

TEST_F(time_of_the_log, goes_on_where_it_stood_if_the_wall_clock_is_behind_after_all_were_off) {
  node again{clock_follower{4}, 1, -year_ms};
  now += 1h;
  apply(again);
  EXPECT_EQ(write(again), 0);
  now += 1s;
  EXPECT_EQ(write(again), 1000);
}

TEST_F(time_of_the_log, does_not_go_by_the_wall_clock_of_a_restarted_node_that_has_asked) {
  node again{clock_follower{4}, 1, year_ms};
  ask(again, a);
  EXPECT_EQ(write(again), 0);
}

TEST_F(time_of_the_log, does_not_count_from_an_old_stamp_after_all_were_off) {
  const auto waiting = stamp(b);
  now += 3s;
  const auto locked = write(a);
  append(waiting);
  node again{clock_follower{4}};
  apply(again);
  EXPECT_EQ(write(again), locked);
}

TEST_F(time_of_the_log, wants_an_entry_when_a_key_ends_or_after_a_minute) {
  EXPECT_EQ(a.follower.when(start + 700), clocks(a).steady + 700ms);
  EXPECT_EQ(a.follower.when(start + 3'600'000), clocks(a).steady + 1min);
}

TEST_F(time_of_the_log, takes_any_numbers_without_overflow) {
  constexpr auto most = std::numeric_limits<std::int64_t>::max();
  for (const auto time : {most, -most, most})
    for (const auto wall : {most, -most}) {
      const auto before = log.back();
      append({before.life + 1, before.epoch, time, wall, 0, true});
      EXPECT_THAT(log.back().time, between(before.time, std::int64_t{1} << 50));
      EXPECT_GT(log.back().to_wall(most), 0);
      EXPECT_LT(log.back().from_wall(-most), 0);
    }
}

}  // namespace
}  // namespace bulwark::kv
