// SPDX-License-Identifier: BSD-3-Clause
// Goal: a command fails if its output was lost.
// Method: all commands that print write to /dev/full, and to a pipe without a reader, which is normal use.
// Some also run with closed standard descriptors, whose numbers newly opened files would otherwise get.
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
  const place site;
  ASSERT_EQ(site.up().exit_code, 0);
  const auto shell = [](const std::string& command, const std::string& suffix,
                        const std::string& prefix = {}) {
    std::ostringstream line;
    line << prefix << BULWARK_PROGRAM << ' ' << command << ' ' << suffix;
    return load::run({"/bin/bash", "-c", line.str()}, 20s);
  };
  const auto dir_option = "--dir '" + site.directory().string() + "'";
  for (const std::string command : {"ps", "ps -o json", "status", "members", "services -o json", "tree",
                                    "events", "logs", "metrics", "member list", "hash", "log inspect n1"}) {
    const auto full = shell(command, dir_option + " > /dev/full");
    EXPECT_EQ(full.exit_code, 1) << command;
    EXPECT_THAT(full.err, HasSubstr("No space left on device")) << command;
    EXPECT_EQ(shell(command, dir_option).exit_code, 0) << command;
    const auto unread = shell(command, dir_option + " | true", "trap '' PIPE; ");
    EXPECT_EQ(unread.err, "") << command;
  }
  for (const std::string command :
       {"--help", "--help-all", "up --help", "version", "help ps", "node --help", "demo --help"})
    EXPECT_EQ(shell(command, " > /dev/full").exit_code, 1) << command;
}

TEST(closed_output, is_not_replaced_by_files_of_the_cluster) {
  const place site;
  ASSERT_EQ(site.up().exit_code, 0);
  const auto closed = [&](const std::string& command, const std::string& redirections) {
    const auto line =
        std::string{BULWARK_PROGRAM} + ' ' + command + " --dir '" + site.directory().string() + "' ";
    return load::run({"/bin/bash", "-c", line + redirections}, 30s).exit_code;
  };
  EXPECT_EQ(closed("ps", ">&-"), 1);
  ASSERT_EQ(closed("down", "<&- 2>&-"), 0);
  EXPECT_EQ(closed("up --detach", "<&- 2>&-"), 0);
  EXPECT_TRUE(cluster::directory_lock::is_held(cluster::cluster_directory{site.directory()}));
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
