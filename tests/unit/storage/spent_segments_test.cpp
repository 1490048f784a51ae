// SPDX-License-Identifier: BSD-3-Clause
// Goal: a busy log recycles obsolete segments without losing data, and frees them once it is idle.
// Method: a log with a background thread runs on a simulated disk, whose power fails at each call.
#include <gtest/gtest.h>

#include <chrono>
#include <thread>

#include "snapshot_fixture.hpp"

namespace bulwark::test {
namespace {

using namespace consensus;
using namespace std::chrono_literals;

file_log_options background_options(simulated_disk& disk) {
  auto options = log_options_on(disk);
  options.background = true;
  return options;
}

/// Appends entries and saves snapshots. `last` tracks the last durable slot.
void run_busy_log(log_store& log, std::uint64_t& last) {
  while (last < 60) {
    fill(log, last + 1, last + 1);
    if (++last % 12 == 0) save(log, last);
  }
}

TEST(spent_segments, become_new_ones_and_are_removed_once_the_log_is_calm) {
  simulated_disk disk;
  file_log_store log{background_options(disk)};
  std::uint64_t last = 0;
  run_busy_log(log, last);
  EXPECT_GT(disk.overwritten(), 0u);
  EXPECT_EQ(expect_whole(log), last);
  for (const auto deadline = std::chrono::steady_clock::now() + 30s; unfinished_on(disk) > 1;
       std::this_thread::sleep_for(20ms))
    ASSERT_LT(std::chrono::steady_clock::now(), deadline) << "one is the next";
}

TEST(spent_segments, do_not_outlast_the_log) {
  simulated_disk disk;
  {
    file_log_store log{background_options(disk)};
    std::uint64_t last = 0;
    run_busy_log(log, last);
  }
  EXPECT_LE(unfinished_on(disk), 1u);
}

TEST(spent_segments, nothing_is_lost_and_nothing_old_comes_back_whenever_the_power_fails) {
  for (std::uint64_t call = 0, last = 0; last < 60; ++call) {
    SCOPED_TRACE(call);
    simulated_disk disk;
    disk.cut_power_at(call);
    last = 0;
    try {
      file_log_store log{background_options(disk)};
      run_busy_log(log, last);
    } catch (const power_failed&) {
    }
    disk.restore_power(call);
    disk.cut_power_at(~std::uint64_t{0});
    file_log_store log{log_options_on(disk)};
    const auto found = expect_whole(log);
    ASSERT_TRUE(found == last || found == last + 1) << found << " behind " << last;
  }
}

}  // namespace
}  // namespace bulwark::test
