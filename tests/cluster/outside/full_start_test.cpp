// SPDX-License-Identifier: BSD-3-Clause
// Goal: nodes that start on a full disk are reported as waiting for space, although they can write no log and
// have no control socket yet.
// Method: a real cluster runs on a small file system in its own namespace.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/mount.h>

#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <vector>

#include "small_world.hpp"
#include "support.hpp"

namespace bulwark::cluster_test {
namespace {

class full_start : public ::testing::Test {
 protected:
  void SetUp() override {
    if (const auto reason = small_world::unavailable_reason(); !reason.empty()) GTEST_SKIP() << reason;
    world.emplace();
    std::filesystem::create_directory(disk);
    ASSERT_EQ(::mount("small", disk.c_str(), "tmpfs", 0, "size=160m"), 0);
  }
  void TearDown() override {
    if (world) ::umount2(disk.c_str(), MNT_DETACH);
  }

  [[nodiscard]] std::vector<std::string> command(std::vector<std::string> words) const {
    words.insert(words.begin(), program().string());
    words.insert(words.end(), {"--dir", (disk / "cluster").string()});
    return words;
  }
  void fill() const {
    const std::string zeros(4096, '\0');
    for (std::ofstream out{disk / "filling"}; out;) out << zeros << std::flush;
  }

  std::optional<small_world> world;
  load::temporary_directory directory{"bulwark-full"};
  const std::filesystem::path disk = directory.path() / "disk";
};

TEST_F(full_start, is_told_by_up_and_status_until_there_is_room) {
  ASSERT_EQ(load::run(command({"up", "--detach", "--nodes", "3"}), 30s).exit_code, 0);
  ASSERT_EQ(load::run(command({"down"}), 30s).exit_code, 0);
  for (const auto* id : {"n1", "n2", "n3"})
    std::filesystem::remove(disk / "cluster" / id / "log" / "spare.tmp");
  fill();
  const auto saved =
      load::run(command({"snapshot", "save", (directory.path() / "saved").string(), "--from", "n1"}), 20s);
  EXPECT_THAT(saved.err, testing::HasSubstr("cannot be started: the disk is full"));
  const auto terminal = directory.path() / "terminal";
  const load::process launcher{command({"up"}), terminal};
  const std::string words = "n2 waits: the disk is full";
  EXPECT_TRUE(load::eventually(20s, [&] {
    return load::file_content(terminal).find(words) != std::string::npos;
  })) << load::file_content(terminal);
  EXPECT_THAT(load::run(command({"status"}), 20s).out,
              testing::HasSubstr("n2 is starting: the disk is full"));
  std::filesystem::remove(disk / "filling");
  EXPECT_TRUE(load::eventually(30s, [&] { return load::run(command({"status"}), 20s).exit_code == 0; }));
  EXPECT_THAT(load::run(command({"ps", "-o", "json"}), 20s).out, testing::Not(testing::HasSubstr("is full")));
  EXPECT_EQ(load::run(command({"down"}), 30s).exit_code, 0);
}

}  // namespace
}  // namespace bulwark::cluster_test
