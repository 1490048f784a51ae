// SPDX-License-Identifier: BSD-3-Clause
// Goal: during a planned restart, a caller always knows whether its request reached the service.
// Method: requests go to a node's control socket continuously, so that some arrive during shutdown.
#include <gtest/gtest.h>

#include <atomic>
#include <thread>

#include "bulwark/cluster/control_client.hpp"
#include "support.hpp"

namespace bulwark::cluster_test {
namespace {

TEST(control_socket, of_a_node_that_stops_answers_or_is_absent) {
  load::local_cluster nodes{patient_cluster(1)};
  const cluster::control_question question{nodes.directory() / "n1",
                                           R"({"do":"ask","service":"a","text":""})"};
  ASSERT_TRUE(cluster::ask(question, 20s).ok());
  std::atomic<bool> is_over{false};
  std::thread asker{[&] {
    while (!is_over) {
      const auto answer = cluster::ask(question, 20s);
      EXPECT_TRUE(answer.ok() || answer.how == cluster::control_answer::outcome::absent) << answer.error;
    }
  }};
  for (int round = 0; round < 5; ++round) EXPECT_EQ(nodes.command({"restart", "n1"}, 60s).exit_code, 0);
  is_over = true;
  asker.join();
}

}  // namespace
}  // namespace bulwark::cluster_test
