// SPDX-License-Identifier: BSD-3-Clause
// Goal: whoever reads the log of a node learns which peers it cannot reach, where, and why, and when it can
// again. Method: nodes that cannot meet, each for another reason; what is logged meanwhile.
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

/// The 32 bytes with which the CAF that this is not built on begins.
std::string greeting_of_the_other_caf(bool of_listener) {
  constexpr bool is_newer = CAF_MAJOR_VERSION == 0;
  std::string header(32, '\0');
  header[0] = of_listener ? 0 : 1;
  header[7] = is_newer ? 25 : 32;                  // what follows
  if (of_listener) header[15] = is_newer ? 8 : 3;  // the version of its protocol
  return header;
}
const std::string of_two_cafs = CAF_MAJOR_VERSION == 0 ? "it is built on CAF 1 and this node on CAF 0.17"
                                                       : "it is built on CAF 0.17 and this node on CAF 1";

class unreached_peers_test : public ::testing::Test {
 protected:
  log_watch log;
};

TEST_F(unreached_peers_test, one_that_is_not_there_is_named_once_and_again_when_it_comes) {
  const auto port = free_port();
  link_node two{{.id = 2, .peers = {{1, port}}}};
  ASSERT_TRUE(log->await(unreached(port) + "Connection refused; trying on"));
  const link_node one{{.id = 1, .port = port, .peers = {{2, 0}}}};
  ASSERT_TRUE(two.await_up(1));
  EXPECT_TRUE(log->await("n1 at 127.0.0.1:" + std::to_string(port) + " is reached now, after "));
  EXPECT_EQ(log->count(unreached(port) + "Connection refused"), 1);
}

TEST_F(unreached_peers_test, one_of_another_cluster_is_named_with_its_answer) {
  const link_node one{{.id = 1, .cluster = "other", .peers = {{2, 0}}}};
  link_node two{{.id = 2, .peers = {{1, one.port()}}}};
  const auto line = unreached(one.port()) + "it refuses this node: n2 belongs to the cluster \"test\"";
  ASSERT_TRUE(log->await(line));
  ASSERT_TRUE(two.await_report(1, [](const link_report& now) { return now.refusals >= 5; }));
  EXPECT_EQ(log->count(line), 1);
}

TEST_F(unreached_peers_test, one_on_another_caf_is_named_with_the_way_out_by_who_dials) {
  tcp_listener other{{"127.0.0.1", 0}};
  const link_node two{{.id = 2, .peers = {{1, other.port()}}}};
  pollfd door{other.descriptor(), POLLIN, 0};
  ASSERT_EQ(::poll(&door, 1, 20'000), 1);
  const auto guest = other.accept();
  ASSERT_EQ(send_some(guest.get(), greeting_of_the_other_caf(true)), 32);
  EXPECT_TRUE(log->await(unreached(other.port()) + of_two_cafs));
  EXPECT_EQ(log->count("Build all nodes on the same CAF version"), 1);
}

TEST_F(unreached_peers_test, one_on_another_caf_is_named_by_who_listens) {
  const link_node one{{.id = 1, .peers = {{2, 0}}}};
  const auto other = dial_and_wait({"127.0.0.1", one.port()}, 20s);
  ASSERT_EQ(send_some(other.socket.get(), greeting_of_the_other_caf(false)), 32);
  EXPECT_TRUE(log->await("a node at 127.0.0.1 was refused: " + of_two_cafs));
}

TEST_F(unreached_peers_test, one_that_never_dials_is_named_where_it_is_waited_for) {
  const link_node one{{.id = 1, .peers = {{2, 4711}}, .hello_timeout = 1ms}};
  EXPECT_TRUE(log->await("n2 at 127.0.0.1:4711 has not connected"));
}

}  // namespace
}  // namespace bulwark::test
