// SPDX-License-Identifier: BSD-3-Clause
// Goal: a command whose output was lost does not say that all is well. Method: all commands that print, to a
// device that is always full, and to a pipe whose reader has gone, which is common. And with
// no output at all, whose numbers the next files would get.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <sstream>
#include <string>

#include "bulwark/cluster/directory_lock.hpp"
#include "place.hpp"
#include "test_paths.hpp"

namespace bulwark::launcher_test {
namespace {

using testing::HasSubstr;

TEST(full_output, is_a_failure_of_every_command) {
  const place here;
  ASSERT_EQ(here.up().exit_code, 0);
  const auto shell = [](const std::string& command, const std::string& where,
                        const std::string& before = {}) {
    std::ostringstream line;
    line << before << BULWARK_PROGRAM << ' ' << command << ' ' << where;
    return load::run({"/bin/bash", "-c", line.str()}, 20s);
  };
  const auto in_place = "--dir '" + here.directory().string() + "'";
  for (const std::string command : {"ps", "ps -o json", "status", "members", "services -o json", "tree",
                                    "events", "logs", "metrics", "member list", "hash", "log inspect n1"}) {
    const auto full = shell(command, in_place + " > /dev/full");
    EXPECT_EQ(full.exit_code, 1) << command;
    EXPECT_THAT(full.err, HasSubstr("No space left on device")) << command;
    EXPECT_EQ(shell(command, in_place).exit_code, 0) << command;
    const auto unread = shell(command, in_place + " | true", "trap '' PIPE; ");
    EXPECT_EQ(unread.err, "") << command;
  }
  for (const std::string command :
       {"--help", "--help-all", "up --help", "version", "help ps", "node --help", "demo --help"})
    EXPECT_EQ(shell(command, " > /dev/full").exit_code, 1) << command;
}

TEST(closed_output, is_not_replaced_by_files_of_the_cluster) {
  const place here;
  ASSERT_EQ(here.up().exit_code, 0);
  const auto closed = [&](const std::string& command, const std::string& which) {
    const auto line =
        std::string{BULWARK_PROGRAM} + ' ' + command + " --dir '" + here.directory().string() + "' ";
    return load::run({"/bin/bash", "-c", line + which}, 30s).exit_code;
  };
  EXPECT_EQ(closed("ps", ">&-"), 1);
  ASSERT_EQ(closed("down", "<&- 2>&-"), 0);
  EXPECT_EQ(closed("up --detach", "<&- 2>&-"), 0);
  EXPECT_TRUE(cluster::directory_lock::is_held(cluster::cluster_directory{here.directory()}));
  EXPECT_EQ(closed("down", "<&- 2>&-"), 0);
}

TEST(closed_output, is_not_replaced_by_files_of_a_node) {
  const load::temporary_directory home{"bulwark-closed"};
  const auto data = home.path() / "n1";
  const load::process node{{"/bin/bash", "-c",
                            std::string{"exec "} + BULWARK_PROGRAM + " node --id 1 --data '" + data.string() +
                                "' --resp 127.0.0.1:0 --listen 127.0.0.1:0 <&- >&- 2>&-"},
                           home.path() / "out"};
  ASSERT_TRUE(load::eventually(20s, [&] { return std::filesystem::exists(data / "control.sock"); }));
  for (const auto* number : {"0", "1", "2"}) {
    const auto descriptor = std::filesystem::path{"/proc"} / std::to_string(node.pid()) / "fd" / number;
    EXPECT_THAT(std::filesystem::read_symlink(descriptor).string(),
                testing::AnyOf("/dev/null", testing::StartsWith("pipe:"), testing::StartsWith("socket:")));
  }
}

}  // namespace
}  // namespace bulwark::launcher_test
