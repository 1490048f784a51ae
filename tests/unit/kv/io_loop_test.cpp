// SPDX-License-Identifier: BSD-3-Clause
// Goal: the loop reports the requested readiness for as long as it lasts, and otherwise sleeps until a timer
// or a post.
// Method: the loop watches socket pairs, one round at a time. A timer ends the rounds in which nothing should
// happen.
#include "src/io_loop.hpp"

#include <gmock/gmock.h>
#include <sys/socket.h>
#include <unistd.h>

#include <future>

namespace bulwark::kv {
namespace {

using namespace std::chrono_literals;

struct watched_pair final : io_loop::watcher {
  watched_pair() { EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), 0); }
  ~watched_pair() override {
    for (const int descriptor : ends) ::close(descriptor);
  }

  void on_ready(readiness event) override {
    events.push_back(event);
    if (on_event) on_event();
  }
  void hang_up() { ::shutdown(ends[1], SHUT_RDWR); }

  std::array<int, 2> ends{};
  std::vector<readiness> events;
  std::function<void()> on_event;
};

class io_loop_rounds : public testing::Test {
 protected:
  static constexpr readiness reading{.to_read = true}, writing{.to_write = true};

  void watch(const std::shared_ptr<watched_pair>& pair, readiness wanted) {
    ASSERT_TRUE(loop.watch(pair->ends[0], wanted, pair));
  }

  bool sleeps() {
    const auto has_fired = std::make_shared<bool>();
    loop.after(5ms, [has_fired] { *has_fired = true; });
    loop.run_round();
    return *has_fired;
  }

  io_loop loop;
  const std::shared_ptr<watched_pair> first = std::make_shared<watched_pair>(),
                                      second = std::make_shared<watched_pair>();
};

TEST_F(io_loop_rounds, tell_of_input_until_it_is_read) {
  watch(first, reading);
  EXPECT_TRUE(sleeps());
  ASSERT_EQ(::write(first->ends[1], "x", 1), 1);
  loop.run_round();
  loop.run_round();
  ASSERT_EQ(::read(first->ends[0], loop.scratch.data(), 1), 1);
  EXPECT_TRUE(sleeps());
  EXPECT_THAT(first->events, testing::ElementsAre(reading, reading));
}

TEST_F(io_loop_rounds, tell_an_end_as_what_is_waited_for_and_not_at_all_to_who_waits_for_nothing) {
  watch(first, reading);
  first->hang_up();
  loop.run_round();
  watch(first, writing);
  loop.run_round();
  watch(first, {});
  EXPECT_TRUE(sleeps());
  EXPECT_THAT(first->events, testing::ElementsAre(reading, writing));
}

TEST_F(io_loop_rounds, tell_nobody_who_was_forgotten_earlier_in_the_round) {
  for (const auto& watched : {first, second}) {
    watch(watched, writing);
    watched->on_event = [this] {
      loop.forget(first->ends[0]);
      loop.forget(second->ends[0]);
    };
  }
  loop.run_round();
  EXPECT_EQ(first->events.size() + second->events.size(), 1u);
}

TEST_F(io_loop_rounds, miss_no_post_of_another_thread) {
  constexpr int count = 20'000;
  int next = 0;
  const auto poster = std::async(std::launch::async, [&] {
    for (int i = 0; i < count; ++i) loop.post([&next, i] { EXPECT_EQ(next++, i); });
  });
  while (next < count) loop.run_round();
  EXPECT_TRUE(sleeps());
}

TEST_F(io_loop_rounds, run_timers_by_their_time_and_none_early) {
  std::vector<int> run;
  loop.after(1h, [&] { run.push_back(3); });
  loop.after(2ms, [&] { loop.after(1ms, [&] { run.push_back(2); }); });
  loop.after(-1ms, [&] { run.push_back(1); });
  while (run.size() < 2) loop.run_round();
  EXPECT_THAT(run, testing::ElementsAre(1, 2));
}

}  // namespace
}  // namespace bulwark::kv
