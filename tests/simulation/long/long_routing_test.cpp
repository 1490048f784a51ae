// SPDX-License-Identifier: BSD-3-Clause
// Goal: a router that has seen many workers, messages and responses has as much capacity as a new one.
// Method: a small router with tight limits runs random rounds, each of which finishes all its work. Tables
// start their numbering just before it wraps around.
#include <gtest/gtest.h>

#include <set>

#include "bulwark/actors/core/complaint_log.hpp"
#include "bulwark/actors/core/delivery_log.hpp"
#include "bulwark/actors/core/pending_table.hpp"
#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/core/waiting_line.hpp"
#include "routing_table_fixture.hpp"

namespace bulwark {
namespace {

using namespace std::chrono_literals;

struct long_routing : routing_table_fixture {
  /// Places as many messages as there is room for.
  std::vector<test_meter*> fill() {
    std::vector<test_meter*> used_meters;
    for (auto placed = place(); placed.what == routing_table::verdict::placed; placed = place())
      used_meters.push_back(static_cast<test_meter*>(placed.meter));
    return used_meters;
  }
};

TEST_F(long_routing, workers_that_left_with_messages_take_no_room_once_these_are_finished) {
  routing_rules rules;
  rules.bounds.per_worker = 4;
  rules.bounds.in_flight = 10;
  rules.ejection = {.failures = 3, .time = 10s, .time_max = 10s};
  ASSERT_NO_FATAL_FAILURE(make(rules, 3));
  random_stream random{5};
  for (int day = 0; day < 5000; ++day, now += 1min) {
    table->tick(now);
    const auto used_meters = fill();
    ASSERT_EQ(used_meters.size(), 10U) << "day " << day;
    const auto gone = random.below(3);
    table->leave(ids[gone]);
    const auto left = ids[gone];
    ids.erase(ids.begin() + static_cast<std::ptrdiff_t>(gone));
    join(1, "w" + std::to_string(static_cast<std::uint64_t>(left) % 5));
    for (auto* used_meter : used_meters) ++(random.below(4) == 0 ? used_meter->failed_ : used_meter->done_);
    if (random.below(3) == 0)
      for (int i = 0; i < 3; ++i) table->failed(ids[0], now);
    meters.erase(meters.begin(), meters.end() - 3);
    ASSERT_EQ(table->totals().in_flight(), 0) << "day " << day;
    ASSERT_EQ(table->workers().size(), 3U);
  }
  EXPECT_EQ(table->totals().sent, 50'000U);
}

TEST(long_waiting_line, has_room_for_as_many_after_a_long_time) {
  for (const auto rule : {when_full::drop_oldest, when_full::block, when_full::shed_by_priority}) {
    const routing_bounds bounds{.rule = rule, .waiting_max = 20, .waiting_limit = 1s};
    waiting_line<int> line{bounds};
    random_stream random{9};
    instant now{1h};
    const auto rank = [&] { return static_cast<message_rank>(random.below(4)); };
    for (int day = 0; day < 10'000; ++day) {
      for (int i = 0; i < 20; ++i) ASSERT_FALSE(line.offer(i, rank(), now)) << "day " << day;
      ASSERT_TRUE(line.offer(20, 0, now)) << "day " << day << " takes more than there is room for";
      std::size_t removed = 0;
      for (auto left = random.below(15); left > 0; --left)
        removed += line.take_if([](int) { return waiting_line<int>::choice::take; }).has_value() ? 1 : 0;
      if (random.below(2) == 0) {
        line.put_first(1, rank(), now);
        --removed;
      }
      now += 1s;
      removed += random.below(2) == 0 ? line.expire(now).size() : line.take_all().size();
      ASSERT_EQ(removed, 20U) << "day " << day;
      ASSERT_TRUE(line.empty() && !line.next_deadline()) << "day " << day;
    }
  }
}

TEST(long_pending_table, numbers_that_come_to_their_end_begin_anew_and_are_told_apart) {
  // The numbers wrap around after a few rounds.
  pending_table<int> table{0xffff'fff0};
  random_stream random{2};
  std::set<std::uint64_t> open, closed;
  for (int i = 0; i < 100'000; ++i) {
    if (open.size() < 10 && random.below(2) == 0) {
      const auto number = table.put(i);
      ASSERT_GT(number, 0U);
      ASSERT_EQ(number >> pending_table<int>::number_bits, 0U);
      ASSERT_TRUE(open.insert(number).second && !closed.contains(number)) << number << " came twice";
    } else if (!open.empty()) {
      const auto number = *open.begin();
      open.erase(open.begin());
      ASSERT_TRUE(table.take(number));
      ASSERT_FALSE(table.take(number)) << "of one that was taken";
      closed.insert(number);
    }
    ASSERT_EQ(table.size(), open.size());
  }
}

TEST(long_delivery_log, remembers_the_latest_and_no_more) {
  delivery_log log{100};
  for (std::uint64_t number = 1; number <= 200'000; ++number) {
    ASSERT_TRUE(log.first_time({"r", number}));
    ASSERT_FALSE(log.first_time({"r", number}));
    ASSERT_TRUE(number <= 100 || !log.first_time({"r", number - 99})) << "it is one of the last hundred";
    ASSERT_LE(log.size(), 100U);
  }
  EXPECT_TRUE(log.first_time({"r", 1})) << "it was forgotten long ago";
}

TEST(long_complaint_log, has_room_for_new_matters_once_old_ones_rest) {
  complaint_log log{1min, 10};
  instant now{1h};
  for (int day = 0; day < 20'000; ++day, now += 2min)
    for (int topic = 0; topic < 10; ++topic)
      ASSERT_EQ(log.note(std::to_string(day) + "/" + std::to_string(topic), now), 0U) << "day " << day;
}

}  // namespace
}  // namespace bulwark
