// SPDX-License-Identifier: BSD-3-Clause
// Goal: what a launcher has started ends with it, however it ends and whatever program it runs, and `down`
// returns when all is over. Method: real clusters; a copy of the program with capabilities, which costs it
// the signal that the kernel sends to the children of who dies.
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
  std::vector<pid_t> found;
  std::error_code gone;
  for (const auto& process : std::filesystem::directory_iterator("/proc", gone)) {
    std::ifstream in{process.path() / "cmdline", std::ios::binary};
    const std::string line{std::istreambuf_iterator<char>(in), {}};
    if (line.find(directory.string()) == std::string::npos) continue;
    if (const auto pid = std::atoi(process.path().filename().c_str()); pid > 0 && pid != ::getpid())
      found.push_back(pid);
  }
  return found;
}

namespace {

using load::eventually;
using testing::IsEmpty;

pid_t launcher_in(const place& where) { return std::stoi(load::file_content(where.directory() / "up.lock")); }

TEST(launcher_end, down_returns_when_nothing_is_left_and_up_works_at_once) {
  const place here;
  for (int times = 0; times < 3; ++times) {
    const auto started = here.up("3");
    ASSERT_EQ(started.exit_code, 0) << started.err;
    const auto stopped = here.run({"down"});
    EXPECT_EQ(stopped.exit_code, 0) << stopped.err;
    EXPECT_THAT(processes_in(here.directory()), IsEmpty());
    EXPECT_FALSE(std::filesystem::exists(here.directory() / "control.sock"));
  }
}

TEST(launcher_end, nodes_with_capabilities_end_with_a_killed_launcher) {
  const place original;
  const auto program = original.folder() / "bulwark";
  std::filesystem::copy_file(BULWARK_PROGRAM, program);
  const auto given =
      load::run({"/bin/sh", "-c",
                 "PATH=$PATH:/usr/sbin:/sbin setcap cap_net_bind_service+ep '" + program.string() + "'"},
                10s);
  if (given.exit_code != 0)
    GTEST_SKIP() << "setcap needs root and a file system that knows capabilities: " << given.err;
  const place here{program.string()};
  ASSERT_EQ(here.up("3").exit_code, 0);
  EXPECT_EQ(here.run({"pause", "n2"}).exit_code, 0);
  EXPECT_EQ(processes_in(here.directory()).size(), 4U);
  ASSERT_EQ(::kill(launcher_in(here), SIGKILL), 0);
  EXPECT_TRUE(eventually(5s, [&] { return processes_in(here.directory()).empty(); }));
}

}  // namespace
}  // namespace bulwark::launcher_test
