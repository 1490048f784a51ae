// SPDX-License-Identifier: BSD-3-Clause
// Goal: each job gets its turn, whatever other turns do, and threads stay within their bounds. Method: jobs
// that wait for one another on real threads; a wake-up that is lost shows as a test that does not end.
#include "worker_pool.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <memory>
#include <random>
#include <thread>
#include <utility>
#include <vector>

namespace bulwark {
namespace {

using namespace std::chrono_literals;
constexpr auto system_lane = worker_pool::system_lane;
constexpr auto user_lane = worker_pool::user_lane;

/// A pool whose jobs are functions.
class function_pool final : worker_pool::client {
 public:
  explicit function_pool(const worker_pool_options& options) : pool{*this, options} { pool.start(); }
  ~function_pool() {
    pool.stop();
    while (const auto left = pool.take_leftover()) release(left);
  }

  void post(worker_pool::lane to, std::function<void()> body, bool turn_ends = false) {
    pool.push(new function{std::move(body)}, to, turn_ends);
  }

  void post_unhurried(std::function<void()> body) { pool.push_unhurried(new function{std::move(body)}); }

  /// Posts `body`, and waits until it has run.
  void call(
      worker_pool::lane to, std::function<void()> body = [] {}, bool turn_ends = false) {
    const auto task = std::make_shared<std::packaged_task<void()>>(std::move(body));
    const auto done = task->get_future();
    post(
        to, [task] { (*task)(); }, turn_ends);
    done.wait();
  }

  std::atomic<int> threads{0}, warnings{0}, long_turns{0};
  worker_pool pool;

 private:
  using function = std::function<void()>;

  bool run(worker_pool::job handle) override {
    (*static_cast<function*>(handle))();
    return false;
  }
  void release(worker_pool::job handle) override { delete static_cast<function*>(handle); }
  void takes_long(worker_pool::job handle) override { long_turns += *static_cast<function*>(handle) ? 1 : 0; }
  void lacks_threads(const std::string&) override { ++warnings; }
  void host_thread(const char*, const function& thread_body) override {
    ++threads;
    thread_body();
    --threads;
  }
};

void await(const std::function<bool()>& condition) {
  while (!condition()) std::this_thread::sleep_for(200us);
}

/// Posts jobs to the user lane that block until the barrier opens.
struct barrier {
  void hold(function_pool& jobs, int count) {
    for (int i = 0; i < count; ++i)
      jobs.post(user_lane, [this, until = is_open] {
        ++arrived;
        until.wait();
      });
  }

  std::promise<void> opens;
  std::shared_future<void> is_open = opens.get_future().share();
  std::atomic<int> arrived{0};
};

TEST(worker_pool, blocked_threads_are_replaced_and_the_spare_ones_go_again) {
  barrier gate;
  function_pool jobs{{.width = 2, .spares_kept = 20ms}};
  gate.hold(jobs, 30);
  jobs.call(user_lane);
  await([&] { return gate.arrived == 30 && jobs.long_turns > 0; });
  EXPECT_GE(jobs.pool.stats().blocked, 29U);
  gate.opens.set_value();
  await([&] { return jobs.threads == 5; });  // two for each lane, and the monitor
  EXPECT_EQ(jobs.pool.stats().spare, 0U);
}

TEST(worker_pool, an_unhurried_job_lets_the_ready_jobs_go_first) {
  function_pool jobs{{.width = 1}};
  int rounds_in_order = 0;
  for (int round = 0; round < 100; ++round) {
    std::atomic<int> finished{0}, seen{-1};
    jobs.call(user_lane, [&] {
      jobs.post_unhurried([&] { seen = finished.load(); });
      for (int job = 0; job < 5; ++job) jobs.post(user_lane, [&] { ++finished; });
    });
    await([&] { return seen >= 0 && finished == 5; });
    if (seen == 5) ++rounds_in_order;
  }
  EXPECT_GT(rounds_in_order, 20) << "only a check of the monitor ends the wait earlier";
}

TEST(worker_pool, an_unhurried_job_waits_neither_for_a_blocked_turn_nor_for_an_endless_stream) {
  std::atomic<int> runs{0};
  std::function<void()> repeat;
  function_pool jobs{{.width = 1}};
  for (int round = 1; round <= 50; ++round)
    jobs.call(user_lane, [&] {
      std::this_thread::sleep_for(100us * round);
      jobs.post_unhurried([&] { ++runs; });
      await([&] { return runs == round; });
    });
  repeat = [&] { jobs.post(user_lane, repeat); };
  repeat();
  jobs.call(user_lane, [&] { jobs.post_unhurried([&] { ++runs; }); });
  await([&] { return runs == 51; });
}

TEST(worker_pool, threads_that_compute_for_ever_are_replaced_as_well) {
  std::atomic<bool> stops{false};
  function_pool jobs{{.width = 2}};
  for (int i = 0; i < 4; ++i)
    jobs.post(user_lane, [&] {
      while (!stops) {
      }
    });
  jobs.call(user_lane, [&] { stops = true; });
  EXPECT_GE(jobs.pool.stats().replaced, 3U);
}

TEST(worker_pool, at_the_bound_users_wait_and_the_system_does_not) {
  for (const int width : {1, 2, 64}) {
    barrier gate;
    function_pool jobs{{.width = static_cast<std::size_t>(width), .spares_max = 3}};
    gate.hold(jobs, width + 10);
    await([&] { return jobs.warnings > 0 && gate.arrived >= width + 3; });
    for (int i = 0; i < 100; ++i) jobs.call(system_lane);
    EXPECT_EQ(gate.arrived, width + 3);
    EXPECT_EQ(jobs.pool.stats().waiting, 7U);
    gate.opens.set_value();
    await([&] { return gate.arrived == width + 10; });
  }
}

TEST(worker_pool, a_chain_of_jobs_starves_nobody) {
  std::atomic<int> turns{0};
  std::function<void()> next;
  function_pool jobs{{.width = 1, .spares_max = 0}};
  next = [&] {
    ++turns;
    jobs.post(user_lane, next, true);
  };
  jobs.post(user_lane, next);
  await([&] { return turns > 10'000; });
  jobs.call(user_lane);
}  // The chain must not keep the pool from stopping either.

TEST(worker_pool, what_is_handed_over_goes_to_another_thread_if_the_turn_waits_for_it) {
  function_pool jobs{{.width = 1}};
  for (const auto from : {system_lane, user_lane})
    for (const auto to : {system_lane, user_lane})
      for (const auto before : {0ms, 5ms})  // After 5 ms, the monitor has stopped watching the turn.
        jobs.call(from, [&] {
          std::this_thread::sleep_for(before);
          jobs.call(
              to, [] {}, true);
        });
  EXPECT_GT(jobs.pool.stats().replaced, 0U);
}

TEST(worker_pool, the_jobs_of_a_gathering_all_run_though_they_block) {
  barrier gate;
  function_pool jobs{{.width = 1}}, others{{.width = 1}};
  {
    const worker_pool::gathering batch;
    gate.hold(jobs, 5);
    others.call(system_lane);  // A batch applies to one pool only.
  }
  await([&] { return gate.arrived == 5; });
  gate.opens.set_value();
}

TEST(worker_pool, jobs_that_wait_when_it_stops_get_their_turn_in_order) {
  std::vector<int> order;
  {
    function_pool jobs{{.width = 1, .spares_max = 0}};
    for (int i = 0; i < 1000; ++i) jobs.post(user_lane, [&order, i] { order.push_back(i); });
  }
  EXPECT_EQ(order.size(), 1000U);
  EXPECT_TRUE(std::ranges::is_sorted(order));
}

/// Starts further jobs in every possible way. `open` counts the jobs that have yet to run.
void post_random_jobs(function_pool& jobs, unsigned seed, int depth, std::atomic<int>& open) {
  std::mt19937 random{seed};
  for (auto count = depth == 0 ? 0 : random() % 3; count > 0; --count) {
    const auto to = random() % 2 == 0 ? system_lane : user_lane;
    const auto next = [&jobs, &open, depth, child_seed = random()] {
      post_random_jobs(jobs, child_seed, depth - 1, open);
    };
    ++open;
    if (random() % 32 == 0)
      jobs.call(to, next, random() % 2 == 0);
    else
      jobs.post(to, next, random() % 2 == 0);
    if (random() % 8 == 0) worker_pool::expect_long_turn();
  }
  --open;
}

/// The pool goes idle after each burst, so that no later job can hide a lost wake-up.
TEST(worker_pool, no_wake_up_is_lost_however_threads_meet) {
  for (const unsigned width : {1, 2, 3, 16}) {
    std::atomic<int> open{0};
    function_pool jobs{{.width = width, .spares_kept = 2ms}};
    std::mt19937 random{width + static_cast<unsigned>(GTEST_FLAG_GET(random_seed))};
    for (int burst = 0; burst < 1500; ++burst) {
      ++open;
      if (random() % 4 == 0) {
        const worker_pool::gathering batch;
        jobs.post(system_lane,
                  [&jobs, &open, child_seed = random()] { post_random_jobs(jobs, child_seed, 5, open); });
      } else {
        post_random_jobs(jobs, random(), 5, open);
      }
      for (int spins = 0; open > 0 && spins < 20'000; ++spins) {  // to come back just as threads go idle
      }
      await([&] { return open == 0; });
      if (random() % 16 == 0) std::this_thread::sleep_for(1us * (random() % 2500));
    }
    EXPECT_EQ(jobs.pool.stats().waiting, 0U);
  }
}

TEST(turn_history, trusts_a_job_again_after_some_turns_that_ended_soon) {
  turn_history history;
  const int job = 0;
  EXPECT_TRUE(history.ends_soon(&job));
  history.note(&job, 1ms);
  history.note(&job, 1us);
  EXPECT_FALSE(history.ends_soon(&job));
  for (int turn = 0; turn < 300; ++turn) history.note(&job, 1us);
  EXPECT_TRUE(history.ends_soon(&job));
}

}  // namespace
}  // namespace bulwark
