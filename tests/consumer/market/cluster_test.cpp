// SPDX-License-Identifier: BSD-3-Clause
// Runs the unmodified market in a test cluster from the installed package.
#include <bulwark/testkit/test_cluster.hpp>

#include "market.hpp"

namespace market {

TEST(transfer, is_done_once_whenever_a_node_of_the_cluster_dies) {
  for (std::size_t turns = 0; turns < 600; turns += 20) {
    testkit::test_cluster cluster{3, {.parts = parts()}};
    const auto client = cluster.node(2);
    const auto wallets = client.services().keyed("wallet");
    cluster.call(wallets["u1"], post{"deposit", 100});
    cluster.node(1).await(job_queue{cluster.node(1).services()}.submit("t", transfer{"u1", "u2", 30}));
    cluster.step(turns);
    cluster.kill(1);
    EXPECT_TRUE(client.await(job_queue{client.services()}.result<transfer>("t", 50s)));
    EXPECT_EQ(cluster.call(wallets["u1"], balance{}), 70) << cluster;
    EXPECT_EQ(cluster.call(wallets["u2"], balance{}), 30) << cluster;
  }
}

}  // namespace market
