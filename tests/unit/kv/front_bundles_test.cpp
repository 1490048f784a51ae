// SPDX-License-Identifier: BSD-3-Clause
// Goal: when the commands of several clients go to the replica in one message, each client gets its own
// outcome.
// Method: the frontend runs on loopback with one shared session. All clients send before any of them reads.
#include <gmock/gmock.h>

#include <vector>

#include "front_rig.hpp"
#include "loopback_client.hpp"

namespace bulwark::kv {
namespace {

class front_bundles : public testing::Test {
 protected:
  static constexpr int client_count = 40;

  front_bundles() {
    while (clients.size() < client_count)
      EXPECT_EQ(clients.emplace_back(rig.port()).ask("ping"), "+PONG\r\n");
  }

  front_rig rig{[](front_options& options) {
    options.sessions = 1;
    options.replica_takes_several = true;
  }};
  std::vector<loopback_client> clients;
};

TEST_F(front_bundles, bring_each_client_its_own_reply) {
  const auto key = [](int client) { return "k" + std::to_string(client); };
  std::vector<int> sums(client_count);
  for (int round = 0; round < 50; ++round) {
    const auto writes = [round](int client) { return (client + round) % 3 != 0; };
    for (int i = 0; i < client_count; ++i)
      clients[i].send(writes(i) ? "incrby " + key(i) + ' ' + std::to_string(i + 1) + "\r\n"
                                : "exists " + key(i) + "\r\n");
    for (int i = 0; i < client_count; ++i) {
      const int expected = writes(i) ? sums[i] += i + 1 : int{sums[i] > 0};
      ASSERT_EQ(clients[i].reply(), ':' + std::to_string(expected) + "\r\n");
    }
  }
  EXPECT_GT(rig.replica().bundles, 0);
  EXPECT_LT(rig.replica().bundles, 50 * client_count);
}

TEST_F(front_bundles, leave_stale_reads_alone) {
  EXPECT_EQ(clients[0].ask("stale 100 exists k"), "*2\r\n:99\r\n:0\r\n");
  EXPECT_EQ(rig.replica().bundles, 0);
}

TEST_F(front_bundles, that_reach_no_replica_leave_writes_unknown_and_reads_to_be_tried_again) {
  rig.kill_replica();
  for (int i = 0; i < client_count; ++i) clients[i].send(i % 2 == 0 ? "set k v\r\n" : "get k\r\n");
  for (int i = 0; i < client_count; ++i)
    EXPECT_THAT(clients[i].reply(),
                testing::StartsWith(i % 2 == 0 ? "-TIMEOUT outcome unknown" : "-TRYAGAIN"));
}

}  // namespace
}  // namespace bulwark::kv
