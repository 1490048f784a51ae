// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "disk_bank.hpp"

namespace bank {

inline bool is_warned(test_cluster& cluster, const std::string& text) {
  return std::ranges::any_of(cluster.nodes(), [&](std::uint32_t node) {
    return cluster.node(node).is_running() &&
           std::ranges::any_of(cluster.node(node).warnings(), [&](const node_warning& warning) {
             return warning.text.find(text) != std::string::npos;
           });
  });
}

enum class split_stage : std::uint8_t { begun, frozen, sealed, running, served, dropped };

inline void run_to(test_cluster& cluster, split_stage stage, std::uint32_t parent, std::uint32_t child) {
  const auto has_reached = [&](std::uint32_t node) {
    if (!cluster.node(node).is_running()) return false;
    const auto directory = directory_on(cluster.node(node));
    if (directory->count() == 0) return false;
    const auto state = directory->splits_of(parent);
    const auto shards = directory->shards().first_shards_of(child);
    switch (stage) {
      case split_stage::begun: return directory->layout()->map.is_unfinished(child);
      case split_stage::frozen: return state.has_frozen(shards);
      case split_stage::sealed: return state.has_sealed(shards);
      case split_stage::running: return bool{directory->find_local(child, {})};
      case split_stage::served: return directory->leader_of(child) != 0;
      case split_stage::dropped: break;
    }
    return state.has_sealed(shards) && !state.seeds.contains(child);
  };
  ASSERT_TRUE(cluster.run_until([&] { return std::ranges::any_of(cluster.nodes(), has_reached); }))
      << cluster;
}

}  // namespace bank
