// SPDX-License-Identifier: BSD-3-Clause
// Goal: nothing acknowledged is lost when the power of all nodes goes at once, again and again, whatever the
// disks
//       make of what was not synced; and a lost sync would be found.
// Method: three real processes on simulated disks, under clients whose history is recorded; kill -9 of all,
// the
//         cut by a seed, `bulwark log inspect`, a new start, and the linearizability checker in the end.
#include "failing_nodes.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdlib>
#include <fstream>
#include <random>
#include <thread>

#include "log/segment_format.hpp"
#include "storage/direct_io.hpp"

namespace bulwark::cluster_test {
namespace {

using power_cut::unsynced;

/// Another one by the environment: BULWARK_SEED.
std::uint64_t seed_of_test() {
  const char* const given = std::getenv("BULWARK_SEED");
  return given != nullptr ? std::strtoull(given, nullptr, 10) : 20;
}

void expect_undamaged(failing_nodes& nodes) {
  for (unsigned number = 1; number <= failing_nodes::count; ++number) {
    const auto found = nodes.inspect(number);
    EXPECT_EQ(found.exit_code, 0) << "n" << number << "\n" << found.out << found.err;
  }
}

bool writes_over_old_bytes(const std::filesystem::path& data) {
  std::filesystem::path last;
  for (const auto& entry : std::filesystem::directory_iterator{data / "log"})
    if (entry.path().extension() == ".log") last = std::max(last, entry.path());
  std::string front(consensus::segment_header_bytes, '\0');
  std::ifstream{last, std::ios::binary}.read(front.data(), std::ssize(front));
  const auto header = consensus::decode_segment_header(front);
  return header && header->reused;
}

TEST(power_cut, within_a_reused_segment_loses_nothing_acknowledged) {
  std::mt19937_64 random{seed_of_test()};
  failing_nodes nodes;
  if (!test::has_direct_io(std::filesystem::temp_directory_path()))
    GTEST_SKIP() << "segments are zeroed here";
  auto caller = client_of(nodes.all().resp(nodes.all().await_leader(20s)), 2s);
  const std::string filler(200'000, 'x');
  std::atomic<std::uint64_t> acknowledged{0};
  {
    const std::jthread writer{[&](const std::stop_token& stop) {
      for (std::uint64_t number = 1; !stop.stop_requested(); ++number)
        if (caller.call({"SET", "k", std::to_string(number) + filler}).done()) acknowledged = number;
    }};
    for (const auto latest = std::chrono::steady_clock::now() + 50s;
         !std::ranges::all_of(std::array{1U, 2U, 3U},
                              [&](unsigned one) { return writes_over_old_bytes(nodes.all().data(one)); });
         std::this_thread::sleep_for(20ms))
      ASSERT_LT(std::chrono::steady_clock::now(), latest) << "no segment is reused";
    for (unsigned number = 1; number <= failing_nodes::count; ++number)
      nodes.disk(number).control().sync_delay_us = 10'000'000;
    std::this_thread::sleep_for(1s);
    EXPECT_GT(nodes.cut_power(unsynced::chance, random()).writes, 0U) << "the cut undid nothing";
  }
  for (unsigned number = 1; number <= failing_nodes::count; ++number)
    nodes.disk(number).control().sync_delay_us = 0;
  expect_undamaged(nodes);
  ASSERT_TRUE(nodes.start_all()) << nodes.all().log_of(1);
  const auto found = call_until_done(caller, {"GET", "k"});
  ASSERT_TRUE(found.done()) << found.error;
  EXPECT_GE(std::stoull(found.answer.text), acknowledged);
}

TEST(power_cut, of_all_nodes_again_and_again_loses_nothing_acknowledged) {
  const auto seed = seed_of_test();
  SCOPED_TRACE("seed " + std::to_string(seed));
  std::mt19937_64 random{seed};
  failing_nodes nodes;
  recorded_history history({.endpoints = nodes.all().endpoints(), .seed = seed});
  std::size_t undone = 0;
  for (int round = 0; round < 8; ++round) {
    for (unsigned number = 1; number <= failing_nodes::count; ++number)
      nodes.disk(number).control().sync_delay_us = static_cast<std::uint32_t>(random() % 3000);
    ASSERT_TRUE(history.await_more(150, 20s)) << "round " << round;
    // A life that ends without a power cut leaves to the next one what it did not sync.
    const auto restarted = static_cast<unsigned>(1 + random() % failing_nodes::count);
    nodes.all().kill(restarted);
    nodes.all().start(restarted);
    std::this_thread::sleep_for(std::chrono::milliseconds(random() % 500));
    const auto report = nodes.cut_power(unsynced::chance, random());
    undone += report.writes + report.names;
    expect_undamaged(nodes);
    ASSERT_TRUE(nodes.start_all()) << "round " << round << "\n" << nodes.all().log_of(1);
  }
  ASSERT_TRUE(history.await_more(150, 20s));
  history.stop();
  EXPECT_TRUE(history.read_all(20s));
  EXPECT_EQ(history.check(), "");
  EXPECT_GT(undone, 0U) << "the cuts undid nothing: they prove nothing";
}

TEST(power_cut, that_takes_what_was_said_to_be_synced_is_found_by_the_checker) {
  failing_nodes nodes;
  recorded_history history({.endpoints = nodes.all().endpoints()});
  ASSERT_TRUE(history.await_more(100, 20s));
  for (unsigned number = 1; number <= failing_nodes::count; ++number) nodes.disk(number).control().lies = 1;
  ASSERT_TRUE(history.await_more(200, 20s));
  nodes.cut_power(unsynced::lost, 1);
  for (unsigned number = 1; number <= failing_nodes::count; ++number) nodes.disk(number).control().lies = 0;
  expect_undamaged(nodes);
  ASSERT_TRUE(nodes.start_all());
  history.stop();
  ASSERT_TRUE(history.read_all(20s));
  EXPECT_NE(history.check(), "") << "acknowledged writes were lost, and nobody noticed";
}

}  // namespace
}  // namespace bulwark::cluster_test
