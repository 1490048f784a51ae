// SPDX-License-Identifier: BSD-3-Clause
// Goal: nodes exit with their launcher, however it exits and whatever program it runs, and `down` returns
// only when all have exited.
// Method: real clusters. One runs a copy of the program with capabilities, for which the kernel clears the
// parent-death signal.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <csignal>
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>

#include "place.hpp"
#include "test_paths.hpp"

namespace bulwark::launcher_test {

std::vector<pid_t> processes_in(const std::filesystem::path& directory) {
  std::vector<pid_t> pids;
  std::error_code ignored;
  for (const auto& process : std::filesystem::directory_iterator("/proc", ignored)) {
    std::ifstream in{process.path() / "cmdline", std::ios::binary};
    const std::string line{std::istreambuf_iterator<char>(in), {}};
    if (line.find(directory.string()) == std::string::npos) continue;
    if (const auto pid = std::atoi(process.path().filename().c_str()); pid > 0 && pid != ::getpid())
      pids.push_back(pid);
  }
  return pids;
}

namespace {

using load::eventually;
using testing::IsEmpty;

pid_t launcher_in(const place& site) { return std::stoi(load::file_content(site.directory() / "up.lock")); }

TEST(launcher_end, down_returns_when_nothing_is_left_and_up_works_at_once) {
  const place site;
  for (int times = 0; times < 3; ++times) {
    const auto started = site.up("3");
    ASSERT_EQ(started.exit_code, 0) << started.err;
    const auto stopped = site.run({"down"});
    EXPECT_EQ(stopped.exit_code, 0) << stopped.err;
    EXPECT_THAT(processes_in(site.directory()), IsEmpty());
    EXPECT_FALSE(std::filesystem::exists(site.directory() / "control.sock"));
  }
}

TEST(launcher_end, nodes_with_capabilities_end_with_a_killed_launcher) {
  const place original;
  const auto program = original.folder() / "bulwark";
  std::filesystem::copy_file(BULWARK_PROGRAM, program);
  const auto setcap =
      load::run({"/bin/sh", "-c",
                 "PATH=$PATH:/usr/sbin:/sbin setcap cap_net_bind_service+ep '" + program.string() + "'"},
                10s);
  if (setcap.exit_code != 0)
    GTEST_SKIP() << "setcap needs root and a file system that knows capabilities: " << setcap.err;
  const place site{program.string()};
  ASSERT_EQ(site.up("3").exit_code, 0);
  EXPECT_EQ(site.run({"pause", "n2"}).exit_code, 0);
  EXPECT_EQ(processes_in(site.directory()).size(), 4U);
  ASSERT_EQ(::kill(launcher_in(site), SIGKILL), 0);
  EXPECT_TRUE(eventually(5s, [&] { return processes_in(site.directory()).empty(); }));
}

}  // namespace
}  // namespace bulwark::launcher_test
