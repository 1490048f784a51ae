// SPDX-License-Identifier: BSD-3-Clause
// Goal: whoever reads the log of a node learns which peers it cannot reach, where, and why, and when it can
// again. Method: nodes that cannot meet, each for another reason; what is logged meanwhile.
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>

#include "link_node.hpp"
#include "links/tcp/tcp_listener.hpp"
#include "log_watch.hpp"

namespace bulwark::test {
namespace {

using namespace std::chrono_literals;

std::string unreached(std::uint16_t port) {
  return "cannot reach n1 at 127.0.0.1:" + std::to_string(port) + ": ";
}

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

TEST_F(unreached_peers_test, one_that_never_dials_is_named_where_it_is_waited_for) {
  const link_node one{{.id = 1, .peers = {{2, 4711}}, .hello_timeout = 1ms}};
  EXPECT_TRUE(log->await("n2 at 127.0.0.1:4711 has not connected"));
}

}  // namespace
}  // namespace bulwark::test
