// SPDX-License-Identifier: BSD-3-Clause
// Goal: a node logs which peers it cannot reach, at which address and why, and when it reaches them again.
// Method: nodes fail to connect for various reasons, and the test reads their log.
#include <gtest/gtest.h>

#include <poll.h>

#include <caf/config.hpp>
#include <chrono>
#include <memory>
#include <string>

#include "dial_and_wait.hpp"
#include "link_node.hpp"
#include "links/tcp/tcp_listener.hpp"
#include "log_watch.hpp"

namespace bulwark::test {
namespace {

using namespace std::chrono_literals;

std::string unreached(std::uint16_t port) {
  return "cannot reach n1 at 127.0.0.1:" + std::to_string(port) + ": ";
}

/// Returns the first 32 bytes of the handshake of the CAF version that this build does not use.
std::string other_caf_handshake(bool from_listener) {
  constexpr bool is_newer = CAF_MAJOR_VERSION == 0;
  std::string header(32, '\0');
  header[0] = from_listener ? 0 : 1;
  header[7] = is_newer ? 25 : 32;                    // the length of the payload
  if (from_listener) header[15] = is_newer ? 8 : 3;  // the version of its protocol
  return header;
}
const std::string caf_mismatch_text = CAF_MAJOR_VERSION == 0
                                          ? "it is built on CAF 1 and this node on CAF 0.17"
                                          : "it is built on CAF 0.17 and this node on CAF 1";

class unreached_peers_test : public ::testing::Test {
 protected:
  log_watch log;
};

TEST_F(unreached_peers_test, one_that_is_not_there_is_named_once_and_again_when_it_comes) {
  const auto port = free_port();
  link_node n2{{.id = 2, .peers = {{1, port}}}};
  ASSERT_TRUE(log->await(unreached(port) + "Connection refused; retrying"));
  const link_node n1{{.id = 1, .port = port, .peers = {{2, 0}}}};
  ASSERT_TRUE(n2.await_up(1));
  EXPECT_TRUE(log->await("n1 at 127.0.0.1:" + std::to_string(port) + " is now reachable, after "));
  EXPECT_EQ(log->count(unreached(port) + "Connection refused"), 1);
}

TEST_F(unreached_peers_test, one_of_another_cluster_is_named_with_its_answer) {
  const link_node n1{{.id = 1, .cluster = "other", .peers = {{2, 0}}}};
  link_node n2{{.id = 2, .peers = {{1, n1.port()}}}};
  const auto line = unreached(n1.port()) + "it refuses this node: n2 belongs to the cluster \"test\"";
  ASSERT_TRUE(log->await(line));
  ASSERT_TRUE(n2.await_report(1, [](const link_report& report) { return report.refusals >= 5; }));
  EXPECT_EQ(log->count(line), 1);
}

TEST_F(unreached_peers_test, one_on_another_caf_is_named_with_the_way_out_by_who_dials) {
  tcp_listener other{{"127.0.0.1", 0}};
  const link_node n2{{.id = 2, .peers = {{1, other.port()}}}};
  pollfd poll_entry{other.descriptor(), POLLIN, 0};
  ASSERT_EQ(::poll(&poll_entry, 1, 20'000), 1);
  const auto connection = other.accept();
  ASSERT_EQ(send_some(connection.get(), other_caf_handshake(true)), 32);
  EXPECT_TRUE(log->await(unreached(other.port()) + caf_mismatch_text));
  EXPECT_EQ(log->count("Build all nodes on the same CAF version"), 1);
}

TEST_F(unreached_peers_test, one_on_another_caf_is_named_by_who_listens) {
  const link_node n1{{.id = 1, .peers = {{2, 0}}}};
  const auto other = dial_and_wait({"127.0.0.1", n1.port()}, 20s);
  ASSERT_EQ(send_some(other.socket.get(), other_caf_handshake(false)), 32);
  EXPECT_TRUE(log->await("a node at 127.0.0.1 was refused: " + caf_mismatch_text));
}

TEST_F(unreached_peers_test, one_that_never_dials_is_named_where_it_is_waited_for) {
  const link_node n1{{.id = 1, .peers = {{2, 4711}}, .hello_timeout = 1ms}};
  EXPECT_TRUE(log->await("n2 at 127.0.0.1:4711 has not connected"));
}

}  // namespace
}  // namespace bulwark::test
