// SPDX-License-Identifier: BSD-3-Clause
#include <gmock/gmock.h>

#include "snapshot_fixture.hpp"

// Goal: a purge leaves no trace of truncated slots and loses no other, and a retained log outlives its
// snapshots. Method: a search of all files on a simulated disk, which fails at each call.
namespace bulwark::test {

namespace {

constexpr consensus::group_id resting_group{2};

/// Slots 1 to 50 have secrets, and are truncated. A record of another group lies between them.
void write_secrets(consensus::log_store& log) {
  for (std::uint64_t at = 1; at <= 54; ++at) {
    std::string payload;
    for (int word = 0; word < 200; ++word) payload += at <= 50 ? "secret" : "public";
    log.append(std::vector{entry_record(at, 1, payload), chosen_to(at)});
    if (at == 45)
      log.append(std::vector{entry_record(1, 1, "resting", resting_group), promise_of(7, resting_group)});
    if (at % 10 == 0 || at == 52) save(log, at);
  }
}

bool has_secrets(simulated_disk& disk) {
  return std::ranges::any_of(disk.list(log_directory), [&](const std::string& name) {
    return disk.contents(log_directory + '/' + name).find("secret") != std::string::npos;
  });
}

void purge_whole(consensus::log_store& log) {
  log.begin_purge();
  while (!log.continue_purge()) continue;
}

void expect_nothing_lost(consensus::log_store& log, std::uint64_t last = 54) {
  EXPECT_EQ(expect_whole(log), last);
  EXPECT_EQ(log.recover(resting_group).entries.size(), 1U);
  EXPECT_EQ(log.recover(resting_group).promised.round, 7U);
}

TEST(log_purge, it_clears_segments_that_are_in_use_or_kept_for_reuse_while_appends_go_on) {
  simulated_disk disk;
  disk.tear_between_sectors(true);
  auto options = log_options_on(disk);
  options.background = true;
  std::uint64_t last = 54;
  {
    consensus::file_log_store log{options};
    write_secrets(log);
    log.begin_purge();
    EXPECT_TRUE(has_secrets(disk));
    for (; !log.continue_purge(); ++last) fill(log, last + 1, last + 1);
    EXPECT_FALSE(has_secrets(disk));
  }
  disk.restore_power(1);
  EXPECT_FALSE(has_secrets(disk));
  consensus::file_log_store log{options};
  expect_nothing_lost(log, last);
}

TEST(log_purge, it_loses_nothing_and_can_be_repeated_wherever_it_fails) {
  for (const int error : {0, ENOSPC, EIO}) {
    for (std::uint64_t call = 0, calls_made = 1; call <= calls_made; ++call) {
      SCOPED_TRACE(testing::Message() << "error " << error << " in call " << call);
      simulated_disk disk;
      std::optional<consensus::file_log_store> log{log_options_on(disk)};
      write_secrets(*log);
      const auto first_call = disk.calls();
      if (error == 0) disk.cut_power_at(first_call + call);
      if (error != 0) disk.fail_call(first_call + call, error);
      try {
        purge_whole(*log);
        EXPECT_FALSE(has_secrets(disk));
      } catch (const std::exception&) {
      }
      calls_made = disk.calls() - first_call;
      if (call >= calls_made) break;
      if (error != ENOSPC) {
        log.reset();
        disk.restore_power(call);
        log.emplace(log_options_on(disk));
      }
      expect_nothing_lost(*log);
      purge_whole(*log);
      EXPECT_FALSE(has_secrets(disk));
      expect_nothing_lost(log.emplace(log_options_on(disk)));
    }
  }
}

TEST(retained_log, it_outlives_snapshots_and_a_restart_until_it_exceeds_its_limit) {
  simulated_disk disk;
  for (std::uint64_t at = 10; at <= 50; at += 10) {
    consensus::file_log_store log{log_options_on(disk)};
    log.retain(main_group, 110'000);
    fill(log, at - 9, at);
    save(log, at);
    EXPECT_EQ(number(log.kept(main_group)), at <= 40 ? 0U : 40U);
    EXPECT_EQ(expect_whole(log), at);
  }
}

}  // namespace

}  // namespace bulwark::test
