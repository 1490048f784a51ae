// SPDX-License-Identifier: BSD-3-Clause
// Goal: a full disk is not treated as broken. The log rejects what does not fit, loses nothing that it has
// accepted, and resumes once there is space. This also holds where overwriting zeros needs space, and where
// only a sync reports the error.
// Method: a simulated disk copies on write. A history is run once per system call, with that call failing for
// lack of space. The same log continues, and finally the power fails.
#include <gtest/gtest.h>

#include <cerrno>
#include <future>
#include <optional>
#include <thread>

#include "log/segment_preparer.hpp"
#include "log_fixture.hpp"

namespace bulwark::test {
namespace {

using namespace consensus;

constexpr std::uint64_t slots_in_use = 20;
const std::vector groups_in_use{group_id{1}, group_id{2}};

/// Returns the failure of the append, or nullopt if it succeeded.
std::optional<log_failure> refusal_of(log_store& log, const std::vector<group_record>& batch) {
  try {
    log.append(batch);
    return std::nullopt;
  } catch (const log_failure& failure) {
    return failure;
  }
}

/// The first file fails for lack of space. It takes so long to say so that the space is back by then.
class briefly_full_disk : public simulated_disk {
 public:
  std::promise<void> has_been_full;

  std::unique_ptr<file> overwrite(const std::filesystem::path& path, std::uint64_t bytes) override {
    if (!std::exchange(is_full_, false)) return simulated_disk::overwrite(path, bytes);
    has_been_full.set_value();
    std::this_thread::sleep_for(std::chrono::milliseconds{100});
    throw std::system_error{ENOSPC, std::generic_category(), "write"};
  }

 private:
  bool is_full_ = true;
};

TEST(full_disk, is_not_reported_for_a_segment_that_was_begun_before_the_space_came_back) {
  briefly_full_disk disk;
  segment_preparer preparer{disk, log_directory, 8192, true};
  const auto has_been_full = disk.has_been_full.get_future();
  preparer.prefetch();
  has_been_full.wait();
  EXPECT_EQ(preparer.take().handle->size(), 8192U);
}

TEST(full_disk, that_copies_on_write_refuses_appends_into_zeros_and_takes_them_once_there_is_room) {
  for (const bool background : {false, true}) {
    simulated_disk disk;
    disk.copy_on_write(true);
    auto options = log_options_on(disk);
    options.background = background;
    log_model model;
    std::optional<file_log_store> log{options};
    std::uint64_t next_slot = 1;
    const auto next_batch = [&next_slot] {
      return std::vector{entry_record(next_slot, 1, std::string(300, 'c'))};
    };
    for (int round = 0; round < 3; ++round) {
      for (int i = 0; i < 7; ++i, ++next_slot) {
        log->append(next_batch());
        model.apply(next_batch());
      }
      disk.set_capacity(0);
      for (int attempt = 0; attempt < 3; ++attempt) {
        const auto rejection = refusal_of(*log, next_batch());
        ASSERT_TRUE(rejection) << "acknowledged without room";
        EXPECT_EQ(rejection->code(), log_error::no_space) << rejection->what();
      }
      EXPECT_EQ(read_back(*log, {main_group}, 100), model) << "while the disk is full";
      disk.set_capacity(UINT64_MAX);
    }
    log.reset();
    disk.cut_power_at(disk.calls());
    EXPECT_THROW(disk.sync_directory(log_directory), power_failed);
    disk.restore_power(7);
    log.emplace(options);
    EXPECT_EQ(read_back(*log, {main_group}, 100), model);
  }
}

/// Appends random batches to one log. A rejected batch is retried or replaced by another.
struct retrying_history {
  std::mt19937_64 random;
  log_model done;

  void run(simulated_disk& disk, int appends) {
    std::optional<file_log_store> log;
    for (int attempt = 0; !log; ++attempt) {
      ASSERT_LT(attempt, 3) << "it does not open although there is room again";
      try {
        log.emplace(log_options_on(disk));
      } catch (const log_failure& failure) {
        ASSERT_TRUE(may_pass(failure.code())) << failure.what();
      }
    }
    for (int i = 0; i < appends; ++i) {
      auto batch = random_batch(random, slots_in_use, 2, i % 7 == 6 ? 12'000 : 900);
      for (int attempt = 0;; ++attempt) {
        const auto rejection = refusal_of(*log, batch);
        if (!rejection) break;
        ASSERT_LT(attempt, 3) << "it does not go on although there is room again: " << rejection->what();
        ASSERT_TRUE(may_pass(rejection->code())) << rejection->what();
        if (random() % 2 == 0) batch = random_batch(random, slots_in_use, 2, 900);
      }
      done.apply(batch);
    }
    ASSERT_EQ(read_back(*log, groups_in_use, slots_in_use), readable(done));
  }
};

TEST(full_disk, is_survived_by_the_same_log_whichever_call_finds_no_room) {
  constexpr int appends = 24;
  for (const int error : {ENOSPC, EDQUOT, EROFS})
    for (std::uint64_t seed = 1; seed <= 2; ++seed) {
      simulated_disk without_faults;
      retrying_history{std::mt19937_64{seed}, {}}.run(without_faults, appends);
      for (std::uint64_t call = 0; call < without_faults.calls(); ++call) {
        SCOPED_TRACE("error " + std::to_string(error) + " seed " + std::to_string(seed) + " call " +
                     std::to_string(call));
        simulated_disk disk;
        disk.fail_call(call, error);
        disk.fail_call(call + 1 + call % 3, error);
        retrying_history workload{std::mt19937_64{seed}, {}};
        ASSERT_NO_FATAL_FAILURE(workload.run(disk, appends));
        // Whatever a failed sync dropped is gone now.
        disk.cut_power_at(disk.calls());
        EXPECT_THROW(disk.sync_directory(log_directory), power_failed);
        disk.restore_power(call);
        file_log_store log{log_options_on(disk)};
        ASSERT_EQ(read_back(log, groups_in_use, slots_in_use), readable(workload.done));
      }
    }
}

}  // namespace
}  // namespace bulwark::test
