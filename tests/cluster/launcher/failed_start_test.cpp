// SPDX-License-Identifier: BSD-3-Clause
// Goal: `up` prints why a node does not start, and does not wait for a node that cannot start.
// Method: real clusters get unusable directories and ports. Each must be reported long before the timeout.
#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <fstream>

#include "bulwark/cluster/unique_fd.hpp"
#include "place.hpp"

namespace bulwark::launcher_test {
namespace {

using std::chrono::steady_clock;
using testing::AllOf;
using testing::HasSubstr;

load::run_result up_again(const place& site, duration time_limit = 20s) {
  const auto began = steady_clock::now();
  auto result = site.run({"up", "-d", "--wait", "60"}, 65s);
  EXPECT_LT(steady_clock::now() - began, time_limit) << result.out << result.err;
  return result;
}

std::filesystem::path first_segment(const place& site, const std::string& node) {
  for (const auto& entry : std::filesystem::directory_iterator{site.directory() / node / "log"})
    if (entry.path().extension() == ".log") return entry.path();
  return {};
}

TEST(failed_start, a_directory_of_another_cluster_is_named) {
  const place site;
  ASSERT_EQ(site.up().exit_code, 0);
  ASSERT_EQ(site.run({"down"}).exit_code, 0);
  auto config = load::file_content(site.directory() / "cluster.json");
  const auto name = config.find("local-");
  ASSERT_NE(name, std::string::npos);
  std::ofstream{site.directory() / "cluster.json"} << config.replace(name, 6, "other-");
  const auto result = up_again(site);
  EXPECT_EQ(result.exit_code, 1);
  EXPECT_THAT(result.err, AllOf(HasSubstr("did not get ready: n1: exit code 73: "), HasSubstr("belongs to")));
  EXPECT_THAT(result.out, HasSubstr("n1 exited: exit code 73: "));
}

TEST(failed_start, a_damaged_log_is_named) {
  const place site;
  ASSERT_EQ(site.up().exit_code, 0);
  ASSERT_EQ(site.run({"down"}).exit_code, 0);
  const auto log = first_segment(site, "n1");
  ASSERT_FALSE(log.empty());
  std::fstream{log, std::ios::in | std::ios::out | std::ios::binary}.seekp(20) << "damage";
  const auto result = up_again(site);
  EXPECT_EQ(result.exit_code, 1);
  EXPECT_THAT(result.err, AllOf(HasSubstr("did not get ready: n1: "), HasSubstr(log.filename().string())));
}

TEST(failed_start, a_missing_permission_is_named) {
  if (::geteuid() != 0) GTEST_SKIP() << "only root can give a file to somebody else";
  const place site;
  ASSERT_EQ(site.up().exit_code, 0);
  ASSERT_EQ(site.run({"down"}).exit_code, 0);
  const auto log = first_segment(site, "n1");
  for (const auto* command : {"chmod 755 '{}/..'", "chown -R 65534 '{}'"}) {
    std::string line{command};
    line.replace(line.find("{}"), 2, site.directory().string());
    ASSERT_EQ(load::run({"/bin/sh", "-c", line}, 10s).exit_code, 0);
  }
  ASSERT_EQ(::chown(log.c_str(), 0, 0), 0);
  auto line = site.line({"up", "-d", "--wait", "60"});
  line.insert(line.begin(), {"setpriv", "--reuid", "65534", "--regid", "65534", "--clear-groups"});
  const auto began = steady_clock::now();
  const auto result = load::run(line, 65s);
  EXPECT_LT(steady_clock::now() - began, 20s);
  EXPECT_EQ(result.exit_code, 1);
  EXPECT_THAT(result.out, AllOf(HasSubstr("n1 exited: "), HasSubstr("Permission denied")));
  EXPECT_THAT(result.err, HasSubstr("Permission denied"));
}

/// The test occupies the client port of a node while that node is down.
TEST(failed_start, a_port_that_somebody_took_is_named_with_the_holder) {
  const place site;
  ASSERT_EQ(site.up("3").exit_code, 0);
  ASSERT_EQ(site.run({"drain", "n3"}).exit_code, 0);
  const cluster::unique_fd socket{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  const int yes = 1;
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(site.port(103));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  ASSERT_EQ(::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  ASSERT_EQ(::listen(socket.get(), 1), 0);
  const auto expected = "port " + std::to_string(site.port(103)) + " is in use by ";
  const auto result = site.run({"restart", "n3"});
  EXPECT_EQ(result.exit_code, 1);
  EXPECT_THAT(result.err, AllOf(HasSubstr(expected), HasSubstr("(pid " + std::to_string(::getpid()) + ")")));
  EXPECT_THAT(site.run({"ps"}).out, HasSubstr(expected));
  EXPECT_THAT(site.run({"status"}).out, HasSubstr(expected));
}

}  // namespace
}  // namespace bulwark::launcher_test
