// SPDX-License-Identifier: BSD-3-Clause
// Goal: a log on a full disk waits for space and warns about it, also at startup and when a replica restarts.
// The full disk causes no restart. The status names the problem, the directory and the remedy.
// Method: stores fail on demand in virtual time. The text of each warning is checked separately.
#include <gmock/gmock.h>

#include <cerrno>

#include "log/disk_watch.hpp"
#include "log_store_fixture.hpp"

namespace bulwark::test {
namespace {

using namespace std::chrono_literals;
using testing::AllOf;
using testing::HasSubstr;

/// An in-memory log that pretends to be on a disk, which is full while `full` is set.
class full_disk_store final : public log_store {
 public:
  full_disk_store(std::shared_ptr<memory_log_medium> medium, const bool& full)
      : store_{std::move(medium)}, full_{full} {}
  static log_failure no_space_failure() {
    return {log_error::no_space, "write /n1/log: No space left on device", ENOSPC, "/n1/log"};
  }
  void append(std::span<const group_record> records) override {
    if (full_) throw no_space_failure();
    store_.append(records);
  }
  recovered_state recover(group_id group) override {
    if (full_) throw no_space_failure();
    return store_.recover(group);
  }
  std::vector<chosen_entry> read(group_id group, slot first, slot last, std::size_t bytes_max) override {
    return store_.read(group, first, last, bytes_max);
  }
  std::unique_ptr<snapshot_writer> begin_snapshot(group_id group, slot at) override {
    if (full_) throw no_space_failure();
    return store_.begin_snapshot(group, at);
  }
  void finish_snapshot(group_id group, snapshot_writer& written, bool installed) override {
    store_.finish_snapshot(group, written, installed);
  }
  snapshot_part read_snapshot(group_id group, slot at, std::uint64_t offset, std::size_t bytes_max) override {
    return store_.read_snapshot(group, at, offset, bytes_max);
  }
  slot kept(group_id group) override { return store_.kept(group); }
  [[nodiscard]] std::string directory() const override { return "/n1/log"; }

 private:
  memory_log_store store_;
  const bool& full_;
};

class log_on_full_disk : public testing::Test {
 protected:
  void start() {
    log = spawn_log_store(system.get(), {.open = [this]() -> std::unique_ptr<log_store> {
                                           if (full) throw full_disk_store::no_space_failure();
                                           return std::make_unique<full_disk_store>(medium, full);
                                         },
                                         .on_ready = [this] { ++ready; },
                                         .detached = false});
    log->attach_functor([this] { ended = true; });
    client = system.get().spawn<recording_client>(log, responses);
    system.settle();
  }
  void TearDown() override {
    for (const auto& actor : {client, log}) caf::anon_send_exit(actor, caf::exit_reason::kill);
    system.settle();
    process_warnings().clear("disk");
  }
  static std::string current_warning() {
    for (const auto& warning : process_warnings().all())
      if (warning.about == "disk")
        return (warning.level == warning_level::problem ? "problem: " : "note: ") + warning.text;
    return {};
  }

  const std::shared_ptr<memory_log_medium> medium = std::make_shared<memory_log_medium>();
  bool full = false;
  bool ended = false;
  int ready = 0;
  std::vector<std::string> responses;
  virtual_system system;
  caf::actor log;
  caf::actor client;
};

TEST_F(log_on_full_disk, waits_for_room_at_its_start_and_answers_those_who_asked_meanwhile) {
  full = true;
  start();
  caf::anon_send(client, append_this{1, 1});
  system.advance(20s);
  EXPECT_FALSE(ended);
  EXPECT_EQ(ready, 0);
  EXPECT_TRUE(responses.empty());
  EXPECT_THAT(current_warning(), AllOf(HasSubstr("problem: the disk is full"), HasSubstr("/n1/log")));
  full = false;
  system.advance(1s);
  EXPECT_EQ(ready, 1);
  EXPECT_EQ(responses, std::vector<std::string>{"appended 1"});
  EXPECT_EQ(current_warning(), "");
}

TEST_F(log_on_full_disk, says_so_until_it_takes_something_again) {
  start();
  full = true;
  caf::anon_send(client, append_this{1, 1});
  system.advance(5s);
  EXPECT_THAT(current_warning(), HasSubstr("problem: the disk is full"));
  full = false;
  system.advance(1s);
  EXPECT_EQ(responses.back(), "appended 1");
  EXPECT_EQ(current_warning(), "");
}

TEST_F(log_on_full_disk, lets_a_replica_that_begins_anew_wait) {
  start();
  full = true;
  std::optional<bool> recovered;
  caf::scoped_actor self{system.get()};
  auto waiting = self->request(log, caf::infinite, log_recover{group_id{1}, 7});
  system.advance(5s);
  EXPECT_FALSE(ended);
  EXPECT_THAT(current_warning(), HasSubstr("problem: the disk is full"));
  full = false;
  system.advance(1s);
  waiting.receive([&](const log_recovered&) { recovered = true; },
                  [&](const caf::error&) { recovered = false; });
  EXPECT_EQ(recovered, true);
  EXPECT_EQ(current_warning(), "");
}

TEST_F(log_on_full_disk, tells_when_there_was_no_room_for_a_snapshot) {
  start();
  full = true;
  const auto written =
      system.ask<log_snapshot_written>(log, log_write_snapshot{group_id{1}, slot{3}, false, 0, "state", 0});
  ASSERT_TRUE(written.has_value());
  EXPECT_EQ(written->size, 0U);
  EXPECT_THAT(current_warning(), AllOf(HasSubstr("problem: the disk is full"), HasSubstr("snapshot")));
}

// -- warning texts --

constexpr disk_space half_full{50ull << 30, 100ull << 30, true};

std::string warning_text(const log_failure* log, const log_failure* snapshot,
                         const std::optional<disk_space>& room) {
  const auto found = disk_warning("/d", log, snapshot, room);
  return found ? found->text : "";
}

TEST(disk_warning, names_the_trouble_the_place_the_room_and_the_way_out) {
  const log_failure full{log_error::no_space, "write: No space left on device", ENOSPC, "/d"};
  EXPECT_EQ(warning_text(&full, nullptr, disk_space{4096, 160u << 20, true}),
            "the disk is full: the log in /d, where only 4096 B of 160 MiB are free, cannot be written, so "
            "the node cannot vote or lead; remove other files or enlarge the disk, and the node will resume");
  const log_failure quota{log_error::no_space, "write: Disk quota exceeded", EDQUOT, "/d"};
  EXPECT_THAT(warning_text(&quota, nullptr, half_full), HasSubstr("the disk quota is used up"));
  const log_failure frozen{log_error::read_only, "write: Read-only file system", EROFS, "/d"};
  EXPECT_THAT(warning_text(&frozen, nullptr, half_full), HasSubstr("the file system is read-only"));
  const log_failure other{log_error::no_space, "no new segment: Input/output error", EIO, "/d"};
  EXPECT_THAT(warning_text(&other, nullptr, half_full),
              HasSubstr("cannot be written (no new segment: Input/output error)"));
  EXPECT_THAT(warning_text(&full, nullptr, disk_space{1u << 30, 2u << 30, false}),
              HasSubstr("no file can be added"));
  EXPECT_THAT(warning_text(nullptr, &full, half_full), HasSubstr("no room for a snapshot in /d"));
}

TEST(disk_warning, is_a_note_while_there_is_little_room_and_none_while_there_is_enough) {
  EXPECT_EQ(disk_warning("/d", nullptr, nullptr, half_full), std::nullopt);
  EXPECT_EQ(disk_warning("/d", nullptr, nullptr, std::nullopt), std::nullopt);
  const auto little = disk_warning("/d", nullptr, nullptr, disk_space{900u << 20, 100ull << 30, true});
  ASSERT_TRUE(little);
  EXPECT_EQ(little->level, warning_level::note);
  EXPECT_EQ(little->text,
            "the disk is nearly full: the log is in /d, where only 900 MiB of 100 GiB are free");
}

TEST(disk_watch, follows_the_room_and_forgets_a_snapshot_once_there_is_enough) {
  node_warnings warnings;
  std::optional<disk_space> room{half_full};
  disk_watch watch{[&](const std::string&) { return room; }, warnings};
  watch.log_writable("/d");
  EXPECT_TRUE(warnings.all().empty());
  room->free_bytes = 0;
  watch.refresh();
  ASSERT_EQ(warnings.all().size(), 1U);
  EXPECT_EQ(warnings.all()[0].level, warning_level::note);
  watch.snapshot_refused({log_error::no_space, "write: No space left on device", ENOSPC, "/d"});
  EXPECT_EQ(warnings.all()[0].level, warning_level::problem);
  room = half_full;
  watch.refresh();
  EXPECT_TRUE(warnings.all().empty());
}

}  // namespace
}  // namespace bulwark::test
