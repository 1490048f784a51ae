// SPDX-License-Identifier: BSD-3-Clause
#include <gmock/gmock.h>

#include "log_fixture.hpp"

// Goal: a group that is erased from a shared log never comes back. Method: a power cut at each step of the
// erasure.
namespace bulwark::test {

namespace {

TEST(erased_groups, stay_erased_and_harm_no_other_group_wherever_the_power_fails) {
  constexpr consensus::group_id erased{2};
  for (std::uint64_t cut = 0; cut < 12; ++cut) {
    simulated_disk disk;
    auto options = log_options_on(disk);
    try {
      consensus::file_log_store log{options};
      for (std::uint64_t at = 1; at <= 30; ++at) {
        log.append(std::vector{entry_record(at, 1, "kept"),
                               entry_record(at, 1, std::string(900, 'x'), erased), chosen_to(at, erased)});
        if (at % 10 == 0) log.save_snapshot(erased, consensus::slot{at}, "state", false);
      }
      disk.cut_power_at(disk.calls() + cut);
      log.erase(erased);
    } catch (const power_failed&) {
    }
    disk.restore_power(cut);
    options.is_erased = [](consensus::group_id group) { return group == erased; };
    consensus::file_log_store log{options};
    EXPECT_EQ(read_back(log, {erased}, 30), log_model{});
    EXPECT_EQ(log.recover(main_group).entries.size(), 30U);
    EXPECT_THAT(disk.list(log_directory), testing::Each(testing::Not(testing::EndsWith(".snap"))));
  }
}

}  // namespace

}  // namespace bulwark::test
