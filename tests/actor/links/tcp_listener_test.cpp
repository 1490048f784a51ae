// SPDX-License-Identifier: BSD-3-Clause
// Goal: "localhost" means both the IPv4 and the IPv6 loopback address, on one port, for listening and for
// dialling.
// Method: the tests use real loopback sockets, and are skipped on machines without ::1.
#include "links/tcp/tcp_listener.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <unistd.h>

#include <chrono>
#include <memory>
#include <stdexcept>
#include <string>

#include "bulwark/actors/listening.hpp"
#include "dial_and_wait.hpp"
#include "link_node.hpp"

namespace bulwark::test {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;
using ::testing::ThrowsMessage;

class localhost_test : public ::testing::Test {
 protected:
  void SetUp() override {
    try {
      const tcp_listener other{{"::1", 0}};
    } catch (const std::runtime_error& error) {
      GTEST_SKIP() << "this machine has no ::1: " << error.what();
    }
  }
};

TEST_F(localhost_test, listening_there_lets_in_by_both_families_at_one_port) {
  tcp_listener listener{{"localhost", 0}};
  for (const auto* host : {"127.0.0.1", "::1"}) {
    const auto client = dial_and_wait({host, listener.port()}, 10s);
    ASSERT_EQ(client.problem, "") << host;
    pollfd poll_entry{listener.descriptor(), POLLIN, 0};
    ASSERT_EQ(::poll(&poll_entry, 1, 10'000), 1) << host;
    EXPECT_EQ(peer_host(listener.accept().get()), host);
    EXPECT_FALSE(listener.accept()) << "nobody else came";
  }
}

TEST_F(localhost_test, dialling_there_finds_who_listens_by_one_family_only) {
  for (const auto* host : {"127.0.0.1", "::1"}) {
    const tcp_listener listener{{host, 0}};
    EXPECT_EQ(dial_and_wait({"localhost", listener.port()}, 10s).problem, "") << host;
  }
}

TEST_F(localhost_test, a_port_that_is_taken_at_one_address_is_told_with_it) {
  const tcp_listener other{{"::1", 0}};
  const peer_address address{"localhost", other.port()};
  EXPECT_THAT([&] { (void)listen_at(address); },
              ThrowsMessage<std::runtime_error>(to_string(peer_address{"::1", other.port()}) +
                                                ": Address already in use"));
}

TEST_F(localhost_test, nodes_meet_there_whatever_else_listens_at_the_same_port) {
  // An unrelated listener on the first address of the name accepts connections and never responds.
  const tcp_listener unrelated{{"127.0.0.1", 0}};
  link_node n1{{.id = 1, .port = unrelated.port(), .peers = {{2, 0}}, .host = "::1"}};
  link_node n2{{.id = 2, .peers = {{1, n1.port()}}, .host_of_peers = "localhost"}};
  EXPECT_TRUE(n2.await_up(1));
}

TEST_F(localhost_test, a_node_that_listens_there_is_reached_by_both_families) {
  link_node n1{{.id = 1, .peers = {{2, 0}, {3, 0}}, .host = "localhost"}};
  link_node n2{{.id = 2, .peers = {{1, n1.port()}}, .host_of_peers = "127.0.0.1"}};
  link_node n3{{.id = 3, .peers = {{1, n1.port()}}, .host_of_peers = "::1"}};
  EXPECT_TRUE(n2.await_up(1));
  EXPECT_TRUE(n3.await_up(1));
}

}  // namespace
}  // namespace bulwark::test
