// SPDX-License-Identifier: BSD-3-Clause
// Goal: nodes whose peers have host names serve even if the name server does not answer, and find a host
// whose address has changed.
// Method: real nodes run in their own namespaces, with a name server that never replies.
#include <gtest/gtest.h>
#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>

#include "small_world.hpp"
#include "support.hpp"

namespace bulwark::cluster_test {
namespace {

using load::eventually;

/// Three nodes that know each other as n1.test, n2.test and n3.test.
class names_test : public ::testing::Test {
 protected:
  void SetUp() override {
    if (const auto reason = small_world::unavailable_reason(); !reason.empty()) GTEST_SKIP() << reason;
    world.emplace();
  }

  static load::endpoint clients_of(unsigned node) {
    return {.host = "127.0.0.1", .port = static_cast<std::uint16_t>(7100 + node)};
  }

  void start(unsigned node) {
    std::string peers;
    for (unsigned other = 1; other <= 3; ++other)
      if (other != node)
        peers += (peers.empty() ? "" : ",") + std::to_string(other) + "=n" + std::to_string(other) +
                 ".test:" + std::to_string(7000 + other);
    const auto number = std::to_string(node);
    nodes.emplace(
        node, load::process{{program().string(), "node", "--id", number, "--cluster-id", "names", "--listen",
                             "127.0.0.1:700" + number, "--resp", "127.0.0.1:710" + number, "--peers", peers,
                             "--data", (directory.path() / number).string()},
                            directory.path() / (number + ".log")});
  }
  /// The first start needs all voters. Afterwards, the group works without n1.
  void bootstrap_and_stop() {
    world->name_hosts("127.0.0.1 n1.test n2.test n3.test\n");
    for (const unsigned node : {1u, 2u, 3u}) start(node);
    ASSERT_TRUE(serves(20s)) << log_of(3);
    nodes.clear();
  }
  [[nodiscard]] std::string log_of(unsigned node) const {
    return load::file_content(directory.path() / (std::to_string(node) + ".log"));
  }
  bool serves(duration timeout) {
    auto caller = client_of(clients_of(3));
    return call_until_done(caller, {"SET", "k", "v"}, timeout).done();
  }
  bool await_log(unsigned node, const std::string& text) {
    return eventually(20s, [&] { return log_of(node).find(text) != std::string::npos; });
  }

  std::optional<small_world> world;
  load::temporary_directory directory{"bulwark-names"};
  std::map<unsigned, load::process> nodes;
};

TEST_F(names_test, a_name_server_without_an_answer_holds_up_only_those_who_need_it) {
  bootstrap_and_stop();
  world->name_hosts("127.0.0.1 n2.test\n127.0.0.1 n3.test\n");
  start(2);
  start(3);
  EXPECT_TRUE(serves(20s)) << log_of(3);
  EXPECT_TRUE(await_log(3, "cannot reach n1 at n1.test:7001: its name was not resolved within 3000 ms"))
      << log_of(3);
}

TEST_F(names_test, a_host_that_came_back_elsewhere_is_found) {
  bootstrap_and_stop();
  world->name_hosts("127.0.0.1 n3.test\n127.0.0.1 n1.test\n127.0.0.9 n2.test\n");
  start(2);
  start(3);
  ASSERT_TRUE(await_log(3, "cannot reach n2 at n2.test:7002: 127.0.0.9: Connection refused")) << log_of(3);
  world->name_hosts("127.0.0.1 n3.test\n127.0.0.1 n1.test\n127.0.0.1 n2.test\n");
  EXPECT_TRUE(serves(20s)) << log_of(3);
  EXPECT_TRUE(await_log(3, "n2 at n2.test:7002 is now reachable")) << log_of(3);
}

/// Returns the reply to a PING, or the reason why the request failed.
std::string answer_at(const char* address, const char* port) {
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(address, port, &hints, &found) != 0) return "no address";
  const cluster::unique_fd socket{::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  const bool connected = ::connect(socket.get(), found->ai_addr, found->ai_addrlen) == 0;
  ::freeaddrinfo(found);
  if (!connected) return std::generic_category().message(errno);
  constexpr std::string_view question = "PING\r\n";
  char answer[64];
  if (::send(socket.get(), question.data(), question.size(), MSG_NOSIGNAL) < 0) return "it hung up";
  const auto size = ::recv(socket.get(), answer, sizeof answer, 0);
  return {answer, static_cast<std::size_t>(std::max<ssize_t>(size, 0))};
}

TEST_F(names_test, localhost_is_this_machine_by_both_families) {
  const auto output = directory.path() / "out";
  const load::process node{
      {program().string(), "node", "--id", "1", "--cluster-id", "names", "--listen", "localhost:7001",
       "--resp", "localhost:7101", "--data", (directory.path() / "1").string()},
      output};
  const auto is_ready = [&] {
    return load::file_content(output).find("ready id=n1 resp=localhost:7101 listen=localhost:7001") !=
           std::string::npos;
  };
  ASSERT_TRUE(eventually(20s, is_ready)) << load::file_content(output);
  for (const auto* address : {"127.0.0.1", "::1"})
    EXPECT_EQ(answer_at(address, "7101"), "+PONG\r\n") << address;
  EXPECT_NE(answer_at("::1", "7001"), "Connection refused");
}

}  // namespace
}  // namespace bulwark::cluster_test
