// SPDX-License-Identifier: BSD-3-Clause
// Goal: a segment that overwrites an earlier one without zeroing distinguishes a torn append from corruption
// as reliably as a zeroed segment, and looks like a zeroed segment once it is full.
// Method: a busy log runs on the simulated disk. Each append is torn and corrupted in seeded ways, and each
// call meets a power failure and a full disk. The same log also runs on real files.
#include <gtest/gtest.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <random>

#include "bulwark/consensus/log_inspector.hpp"
#include "direct_io.hpp"
#include "log/log_files.hpp"
#include "log/segment_format.hpp"
#include "snapshot_fixture.hpp"

namespace bulwark::test {
namespace {

using namespace consensus;

constexpr std::uint64_t capacity = 32u << 10;

file_log_options busy_options(simulated_disk& disk) {
  disk.tear_between_sectors(true);
  auto options = log_options_on(disk);
  options.segment_bytes = capacity;
  options.background = true;
  return options;
}

/// Appends varied values. Many of their sectors are zeros, or equal to the bytes that they overwrite.
class busy_log {
 public:
  busy_log(const file_log_options& options, std::uint64_t seed)
      : files_{options.files != nullptr ? *options.files : system_files()},
        directory_{options.directory},
        log_{options},
        random_{seed} {}

  void append() { append(random_() % (random_() % 4 == 0 ? 12'000 : 1500)); }
  void append(std::size_t bytes) {
    std::string value(bytes, random_() % 4 == 0 ? '\0' : 'x');
    if (random_() % 3 == 0)
      for (auto& byte : value) byte = static_cast<char>(random_());
    log_.append(std::vector{entry_record(last_ + 1, 1, std::move(value)), chosen_to(last_ + 1)});
    ++last_;
  }
  void save_at_times() {
    if (last_ % 20 == 0) save(log_, last_);
  }
  /// Returns false if no segment is reused within 1000 appends.
  bool append_until_reused() {
    for (const auto latest = last_ + 1000; last_ < latest; save_at_times()) {
      append();
      if (decode_segment_header(contents_of(tail())).value_or(segment_header{}).reused) return true;
    }
    return false;
  }

  [[nodiscard]] std::uint64_t last() const { return last_; }
  [[nodiscard]] std::uint64_t tail() const { return find_segments(files_, directory_).back(); }
  [[nodiscard]] std::string contents_of(std::uint64_t segment) const {
    return read_all(*files_.open(segment_path(directory_, segment), open_mode::read));
  }

 private:
  file_layer& files_;
  const std::filesystem::path directory_;
  file_log_store log_;
  std::mt19937_64 random_;
  std::uint64_t last_ = 0;
};

segment_header header_of(std::string_view contents) {
  const auto header = decode_segment_header(contents);
  EXPECT_TRUE(header);
  return header.value_or(segment_header{});
}

scan_result scan(std::string_view contents) {
  return scan_segment(contents, header_of(contents), [](std::string_view, std::uint64_t) {});
}

/// Calls `check` with the contents of a reused segment before and after each of many appends.
template <class Check>
void for_appends(std::uint64_t seed, Check check) {
  simulated_disk disk;
  busy_log log{busy_options(disk), seed};
  for (int seen = 0; seen < 60 && !testing::Test::HasFailure(); log.save_at_times()) {
    ASSERT_TRUE(log.append_until_reused());
    const auto tail = log.tail();
    const auto before = log.contents_of(tail);
    log.append();
    if (log.tail() != tail) continue;
    ++seen;
    check(before, log.contents_of(tail));
  }
}

void expect_torn_or_whole(const std::string& before, const std::string& after, std::mt19937_64& random) {
  const auto begin = scan(before).end, end = scan(after).end;
  const auto first = begin / sector_bytes, count = zeros_end(header_of(after), end) / sector_bytes - first;
  // First each single sector is lost, then each suffix of the sectors, and then random sectors.
  for (std::uint64_t variant = 0; variant < 3 * count; ++variant) {
    const auto is_lost = [&](std::uint64_t sector) {
      if (variant < count) return sector == variant;
      if (variant < 2 * count) return sector >= variant - count;
      return random() % 2 == 0;
    };
    auto torn = after;
    for (std::uint64_t i = 0; i < count; ++i)
      if (is_lost(i))
        torn.replace((first + i) * sector_bytes, sector_bytes, before, (first + i) * sector_bytes,
                     sector_bytes);
    const auto found = scan(torn);
    ASSERT_EQ(found.damage, "") << "append at " << begin << ", way " << variant;
    ASSERT_EQ(found.end, torn.compare(0, end, after, 0, end) == 0 ? end : begin);
    ASSERT_EQ(found.torn, torn != before && torn != after) << "append at " << begin << ", way " << variant;
  }
}

void expect_damage_in_each_sector(const std::string& before, const std::string& after,
                                  std::mt19937_64& random) {
  const auto end = scan(after).end;
  for (auto offset = scan(before).end; offset < end; offset = (offset / sector_bytes + 1) * sector_bytes) {
    const auto bytes = std::min(end, (offset / sector_bytes + 1) * sector_bytes) - offset;
    auto flipped = after, garbled = after;
    auto& byte = flipped[offset + random() % bytes];
    byte = static_cast<char>(byte ^ 1 << random() % 8);
    for (auto i = offset; i < offset + bytes; ++i) garbled[i] = static_cast<char>(1 + random() % 255);
    ASSERT_NE(scan(flipped).damage, "") << "at " << offset;
    ASSERT_NE(scan(garbled).damage, "") << "at " << offset;
  }
}

TEST(reused_segments, an_append_that_lost_any_of_its_sectors_is_torn_and_no_damage) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    std::mt19937_64 random{seed};
    for_appends(seed,
                [&](const auto& before, const auto& after) { expect_torn_or_whole(before, after, random); });
  }
}

TEST(reused_segments, other_bytes_in_the_last_append_are_damage_whatever_it_holds) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    std::mt19937_64 random{seed};
    for_appends(seed, [&](const auto& before, const auto& after) {
      expect_damage_in_each_sector(before, after, random);
    });
  }
}

TEST(reused_segments, hold_old_bytes_only_while_they_are_the_last) {
  simulated_disk disk;
  busy_log log{busy_options(disk), 1};
  ASSERT_TRUE(log.append_until_reused());
  const auto reused = log.tail();
  const auto is_zeroed_after_end = [&] {
    const auto contents = log.contents_of(reused);
    return contents.find_first_not_of('\0', scan(contents).end) == std::string::npos;
  };
  EXPECT_FALSE(is_zeroed_after_end());
  while (log.tail() == reused) log.append();
  EXPECT_TRUE(is_zeroed_after_end()) << "earlier releases take anything else for damage";
}

TEST(reused_segments, are_zeroed_for_an_append_that_needs_the_room_of_their_prints) {
  simulated_disk disk;
  const auto options = busy_options(disk);
  std::uint64_t last = 0;
  {
    busy_log log{options, 1};
    for (int i = 0; i < 20; ++i) {
      ASSERT_TRUE(log.append_until_reused());
      log.append(capacity - 1000);
      ASSERT_FALSE(header_of(log.contents_of(log.tail())).reused);
    }
    last = log.last();
  }
  file_log_store log{options};
  EXPECT_EQ(expect_whole(log), last);
}

TEST(reused_segments, are_zeroed_where_a_write_can_end_within_a_sector) {
  simulated_disk disk;
  const auto options = busy_options(disk);
  disk.tear_between_sectors(false);
  EXPECT_FALSE(busy_log(options, 1).append_until_reused());
}

/// Injects the fault `calls` calls after the first append to a reused segment. Returns the last durable slot.
template <class Fault>
std::uint64_t run_with_fault(simulated_disk& disk, std::uint64_t calls, Fault fault) {
  busy_log log{busy_options(disk), calls};
  EXPECT_TRUE(log.append_until_reused());
  fault(disk.calls() + calls);
  try {
    for (const auto until = disk.calls() + calls + 40; disk.calls() < until;) {
      const auto failure = failure_of([&] {
        log.append();
        log.save_at_times();
      });
      EXPECT_EQ(failure.value_or(log_error::no_space), log_error::no_space);
      if (testing::Test::HasFailure()) break;
    }
  } catch (const power_failed&) {
  }
  return log.last();
}

std::uint64_t last_slot_after_power_cut(simulated_disk& disk, std::uint64_t seed) {
  disk.restore_power(seed);
  file_log_store log{log_options_on(disk)};
  return expect_whole(log);
}

TEST(reused_segments, nothing_is_lost_and_nothing_old_comes_back_whenever_the_power_fails) {
  for (std::uint64_t calls = 0; calls < 200; ++calls) {
    SCOPED_TRACE(calls);
    simulated_disk disk;
    const auto last = run_with_fault(disk, calls, [&](std::uint64_t call) { disk.cut_power_at(call); });
    const auto found = last_slot_after_power_cut(disk, calls);
    ASSERT_TRUE(found == last || found == last + 1) << found << " behind " << last;
  }
}

TEST(reused_segments, the_log_goes_on_whichever_call_finds_no_room) {
  for (std::uint64_t calls = 0; calls < 200; ++calls) {
    SCOPED_TRACE(calls);
    simulated_disk disk;
    const auto last = run_with_fault(disk, calls, [&](std::uint64_t call) { disk.fail_call(call, ENOSPC); });
    ASSERT_EQ(last_slot_after_power_cut(disk, calls), last);
  }
}

class reused_files : public testing::Test {
 protected:
  void SetUp() override {
    std::filesystem::create_directories(folder);
    if (!has_direct_io(folder)) GTEST_SKIP() << folder << " has no direct I/O";
  }
  void TearDown() override { std::filesystem::remove_all(folder); }

  const std::filesystem::path folder =
      std::filesystem::path{testing::TempDir()} / ("bulwark_reused_" + std::to_string(::getpid()));
  const file_log_options options{
      .directory = folder / "log", .cluster = "test", .node = node_id{1}, .segment_bytes = capacity};
};

TEST_F(reused_files, are_whole_to_an_inspector_and_to_the_next_life) {
  std::uint64_t last = 0;
  {
    busy_log log{options, 1};
    for (int i = 0; i < 100; ++i, log.save_at_times()) {
      ASSERT_TRUE(log.append_until_reused());
      log_visitor no_op_visitor;
      ASSERT_FALSE(inspect_log(options.directory, no_op_visitor).torn);
    }
    last = log.last();
  }
  file_log_store log{options};
  EXPECT_EQ(expect_whole(log), last);
}

TEST_F(reused_files, leave_one_with_a_second_name_alone) {
  busy_log log{options, 1};
  while (log.tail() == 1) log.append();
  const auto first = log.contents_of(1);
  std::filesystem::create_hard_link(segment_path(options.directory, 1), folder / "copy");
  for (; log.last() < 300; log.save_at_times()) {
    log.append();
    const auto found = scan(log.contents_of(log.tail()));
    ASSERT_FALSE(found.torn) << log.last();
  }
  EXPECT_TRUE(read_all(*system_files().open(folder / "copy", open_mode::read)) == first);
}

}  // namespace
}  // namespace bulwark::test
