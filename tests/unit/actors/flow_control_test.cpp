// SPDX-License-Identifier: BSD-3-Clause
// Goal: queues stay short under overload, and neither a burst nor a pause is mistaken for overload.
// Method: admission_control and send_window each run in front of a model of a server with a fixed rate.
#include <gtest/gtest.h>

#include <deque>

#include "bulwark/actors/core/admission_control.hpp"
#include "bulwark/actors/core/send_window.hpp"

namespace bulwark {
namespace {

using namespace std::chrono_literals;

struct served_queue {
  /// Offers and serves requests for a time. Both rates are per millisecond.
  void run(std::size_t offered, std::size_t capacity, duration time) {
    for (const auto end = now + time; now < end; now += 1ms) {
      for (std::size_t count = 0; count < offered; ++count) {
        if (control.admits(waiting.size(), queue_time, now)) {
          waiting.push_back(now);
        } else {
          ++refused;
        }
      }
      const auto count = std::min(capacity, waiting.size());
      if (count == 0) continue;
      last_wait = now - waiting.front();
      waiting.erase(waiting.begin(), waiting.begin() + static_cast<std::ptrdiff_t>(count));
      served += count;
      control.on_served(count, waiting.size(), now);
    }
  }

  admission_control control;
  duration queue_time = default_queue_time;
  instant now{1h};
  std::deque<instant> waiting;
  std::size_t refused = 0, served = 0;
  duration last_wait{};
};

TEST(admission_control, lasting_overload_keeps_the_server_busy_and_the_wait_short) {
  served_queue queue;
  queue.run(100, 10, 10s);
  queue.served = 0;
  queue.run(100, 10, 10s);
  EXPECT_EQ(queue.served, 100'000U);
  EXPECT_LE(queue.last_wait, default_queue_time + 20ms);
}

TEST(admission_control, a_burst_that_takes_a_second_is_admitted) {
  served_queue queue;
  queue.run(100, 10, 100ms);
  queue.run(0, 10, 1s);
  EXPECT_EQ(queue.refused, 0U);
}

TEST(admission_control, a_burst_that_is_served_in_batches_is_admitted_whenever_it_begins) {
  for (auto calm = 0ms; calm < 500ms; calm += 10ms) {
    served_queue queue;
    queue.run(1, 1, 1s + calm);
    queue.run(0, 0, 2s);
    for (int batch = 0; batch < 4; ++batch) {
      queue.run(25, 0, 49ms);
      queue.run(25, 300, 1ms);
    }
    EXPECT_EQ(queue.refused, 0U) << calm.count();
  }
}

TEST(admission_control, a_burst_is_admitted_while_its_second_batch_takes_long) {
  for (auto calm = 0ms; calm < 500ms; calm += 10ms) {
    served_queue queue;
    queue.run(1, 1, 1ms);
    queue.run(0, 0, 1s + calm);
    queue.run(5, 0, 29ms);
    queue.run(5, 60, 1ms);
    queue.run(3, 0, 300ms);
    EXPECT_EQ(queue.refused, 0U) << calm.count();
  }
}

TEST(admission_control, a_burst_that_is_served_in_large_batches_waits_little_more_than_it_may) {
  served_queue queue;
  for (int batch = 0; batch < 30; ++batch) {
    queue.run(25, 0, 199ms);
    queue.run(25, 1000, 1ms);
    EXPECT_LE(queue.last_wait, 7 * default_queue_time);
  }
}

TEST(admission_control, an_election_under_moderate_load_refuses_nothing) {
  served_queue queue;
  queue.run(5, 10, 2s);
  queue.run(5, 0, 600ms);
  queue.run(5, 10, 2s);
  EXPECT_EQ(queue.refused, 0U);
}

TEST(admission_control, after_an_overload_a_burst_is_admitted_again) {
  served_queue queue;
  queue.run(100, 10, 10s);
  queue.run(1, 10, 2s);
  queue.refused = 0;
  queue.run(100, 10, 100ms);
  EXPECT_EQ(queue.refused, 0U);
}

TEST(admission_control, a_queue_time_of_zero_admits_everything) {
  served_queue queue;
  queue.queue_time = {};
  queue.run(20, 10, 10s);
  EXPECT_EQ(queue.refused, 0U);
}

constexpr send_window::limits window_limits{.bytes_min = 1000, .bytes_max = 10'000'000, .queue_time = 100ms};

/// Sends full windows over a link with this rate and a round trip of 10 ms. Returns the last one's time.
duration send_windows(send_window& window, instant& now, std::size_t bytes_per_ms, int count) {
  duration taken{};
  for (; count > 0; --count, now += taken) {
    const auto size = window.bytes(now);
    taken = 10ms + 1ms * (size / bytes_per_ms);
    window.on_acknowledged(size, now, now + taken);
  }
  return taken;
}

TEST(send_window, follows_the_rate_of_the_receiver_in_both_directions) {
  send_window window{window_limits};
  instant now{1h};
  for (const std::size_t rate : {10'000U, 100U, 1000U}) {
    const auto taken = send_windows(window, now, rate, 10);
    EXPECT_GE(taken, 80ms) << rate;
    EXPECT_LE(taken, 140ms) << rate;
  }
}

TEST(send_window, starts_small_again_after_a_pause) {
  send_window window{window_limits};
  instant now{1h};
  send_windows(window, now, 10'000, 10);
  EXPECT_GT(window.bytes(now), 500'000U);
  EXPECT_EQ(window.bytes(now + 2s), window_limits.bytes_min);
}

}  // namespace
}  // namespace bulwark
