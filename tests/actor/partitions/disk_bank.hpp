// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/key_scan.hpp"
#include "bulwark/consensus/replica_actor.hpp"
#include "keyed/hosted_table.hpp"
#include "partitioned_bank.hpp"

namespace bank {

using consensus::keys::row_phase;
using consensus::partitions::root_index;

inline constexpr int filler_keys = 60;

inline test_cluster_options on_disk(test_cluster_options options = {}) {
  options.moves_keys_to_disk = true;
  return options;
}

inline row_phase phase_of(test_cluster& cluster, std::uint32_t group = root_index) {
  const auto node = cluster.any_live_node();
  const auto table =
      directory_on(node)->proxy_of(node.system(), group, consensus::keys::state_name("account"));
  return node.await(ask(table, 10s, consensus::keys::move_rows{}).retry({.tries = 20, .is_repeatable = true}))
      .phase;
}

inline void wait_for_disk(test_cluster& cluster, std::uint32_t group = root_index) {
  for (int wait = 0; wait < 100 && phase_of(cluster, group) != row_phase::disk; ++wait)
    cluster.advance(200ms);
  ASSERT_EQ(phase_of(cluster, group), row_phase::disk) << cluster;
}

/// Each key gets a long name, an idempotency key and a balance of its own.
inline later<int> deposit_once(const services& names, int key) {
  return ask_once(account_of(names, std::string(200, 'f') + std::to_string(key)), 10s, "filler",
                  change{key + 1});
}

inline void fill(test_cluster& cluster) {
  for (int key = 0; key < filler_keys; ++key)
    ASSERT_EQ(cluster.await_with_retries([key](const services& names) { return deposit_once(names, key); }),
              101 + key);
}

inline void expect_filled(test_cluster& cluster) {
  fill(cluster);
  const auto page = cluster.await_with_retries(
      [](const services& names) { return scan_keys<account>(names, "account", {.prefix = "ff"}); });
  ASSERT_EQ(page.entries.size(), std::size_t{filler_keys});
  for (const auto& [key, state] : page.entries) EXPECT_EQ(state.balance, 101 + std::stoi(key.substr(200)));
}

/// The hashes include all rows.
inline void expect_equal_replicas(test_cluster& cluster, std::uint32_t group = root_index) {
  const auto state_on = [&](std::uint32_t id, consensus::slot at) {
    const auto node = cluster.node(id);
    return node.start(ask<consensus::replica_state>(directory_on(node)->find_local(group, {}), 30s,
                                                    consensus::get_state{at}));
  };
  const auto now =
      state_on(group == root_index ? cluster.leader() : directory_on(cluster.node(1))->leader_of(group), {});
  cluster.wait_for_calls();
  std::vector<decltype(state_on(0, {}))> states;
  for (const auto id : group == root_index ? cluster.nodes() : nodes_of(cluster, group))
    states.push_back(state_on(id, consensus::slot{number((*now->value).at) + 5}));
  // The root of a partitioned cluster is idle, and would not reach that slot.
  for (int command = 0; command < 5; ++command) phase_of(cluster, group);
  cluster.wait_for_calls();
  for (const auto& state : states) {
    EXPECT_TRUE((*state->value).found);
    EXPECT_EQ((*state->value).hash, (*states.front()->value).hash);
  }
}

}  // namespace bank
