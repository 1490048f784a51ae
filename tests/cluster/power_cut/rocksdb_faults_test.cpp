// SPDX-License-Identifier: BSD-3-Clause
#include <gmock/gmock.h>
#include <csignal>
#include <thread>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/load/process.hpp"
#include "failing_disk.hpp"
#include "test_paths.hpp"
#include "tier.hpp"

namespace bulwark::power_cut {

// Goal: the packaged RocksDB keeps every slot that was reported as stored, and exactly its rows, whatever the
// disk does. Method: row_script runs on the failing disk, and checks all rows each time that it starts.
namespace {

using namespace std::chrono_literals;

struct rocksdb_faults : testing::Test {
  static constexpr int killed = 128 + SIGKILL, io_error = 3;

  rocksdb_faults() { std::filesystem::create_directory(root); }

  void start() {
    auto command = disk.launch_prefix();
    command.insert(command.end(), {ROW_SCRIPT, root.string()});
    std::filesystem::remove(output);
    script.emplace(command, output, errors);
  }
  std::vector<std::uint64_t> reported_slots() const {
    std::istringstream lines{load::file_content(output)};
    return {std::istream_iterator<std::uint64_t>{lines}, {}};
  }
  /// Returns early if the script exits.
  void wait_until(const std::function<bool()>& holds) {
    const auto deadline = std::chrono::steady_clock::now() + 60s;
    while (!holds() && !script->wait(std::chrono::steady_clock::now())) {
      ASSERT_LT(std::chrono::steady_clock::now(), deadline);
      std::this_thread::sleep_for(100us);
    }
  }
  void await_writes(std::uint64_t count) {
    wait_until([&, end = disk.control().writes + count] { return disk.control().writes >= end; });
  }
  void await_progress() {
    wait_until([&, before = reported_slots().size()] { return reported_slots().size() > before + 1; });
  }
  /// Returns whether the script has found everything that was stored before.
  testing::AssertionResult stop(bool may_have_failed = false) {
    script->signal(SIGKILL);
    const auto status = script->wait(std::chrono::steady_clock::now() + 60s);
    if (status != killed && !(may_have_failed && status == io_error))
      return testing::AssertionFailure()
             << "exit status " << status.value_or(-1) << ": " << load::file_content(errors);
    const auto slots = reported_slots();
    if (!slots.empty() && slots.front() < std::exchange(stored, slots.back()))
      return testing::AssertionFailure() << "slots are lost: " << load::file_content(output);
    return testing::AssertionSuccess();
  }
  void cut_power_sometimes() {
    if (random.below(3) != 0) disk.cut(random.below(3) == 0 ? unsynced::lost : unsynced::chance, random());
  }
  testing::AssertionResult recovers_from_power_cut() {
    disk.cut(unsynced::lost, 1);
    start();
    await_progress();
    return stop();
  }

  load::temporary_directory home{"rocksdb-faults"};
  const std::filesystem::path root = home.path() / "disk", output = home.path() / "out",
                              errors = home.path() / "err";
  failing_disk disk{root};
  std::optional<load::process> script;
  random_stream random{1};
  std::uint64_t stored = 0;
  const int rounds = test::sized(20, 200);
};

TEST_F(rocksdb_faults, kills_power_cuts_and_torn_writes_lose_nothing) {
  disk.control().sync_delay_us = 500;  // Most kills then find something unsynced.
  for (int round = 0; round < rounds; ++round) {
    start();
    await_writes(1 + random.below(70));
    ASSERT_TRUE(stop()) << "round " << round;
    cut_power_sometimes();
  }
  EXPECT_TRUE(recovers_from_power_cut());
  EXPECT_GT(stored, 200u);
}

TEST_F(rocksdb_faults, failed_writes_and_syncs_lose_nothing) {
  for (int round = 0; round < rounds; ++round) {
    auto& countdown = round % 2 == 0 ? disk.control().fail_write : disk.control().fail_sync;
    countdown = static_cast<std::int64_t>(1 + random.below(60));
    start();
    wait_until([&] { return countdown == 0; });
    await_writes(random.below(20));
    ASSERT_TRUE(stop(true)) << "round " << round;
    cut_power_sometimes();
  }
  EXPECT_TRUE(recovers_from_power_cut());
  EXPECT_GT(stored, 200u);
}

TEST_F(rocksdb_faults, a_disk_that_is_suddenly_full_loses_nothing_and_opening_waits_for_space) {
  disk.control().sync_delay_us = 200;
  for (int round = 0; round < rounds; ++round) {
    start();
    await_writes(random.below(60));
    disk.control().is_full = 1;
    await_writes(1 + random.below(8));
    disk.control().is_full = 0;
    await_progress();
    ASSERT_TRUE(stop(true)) << "round " << round;
    cut_power_sometimes();
  }
  disk.control().is_full = 1;
  start();
  await_writes(5);
  disk.control().is_full = 0;
  await_progress();
  ASSERT_TRUE(stop());
  EXPECT_TRUE(recovers_from_power_cut());
}

TEST_F(rocksdb_faults, these_tests_notice_a_disk_that_only_pretends_to_sync) {
  disk.control().lies = 1;
  start();
  await_progress();
  ASSERT_TRUE(stop());
  EXPECT_FALSE(recovers_from_power_cut());
}

}  // namespace

}  // namespace bulwark::power_cut
