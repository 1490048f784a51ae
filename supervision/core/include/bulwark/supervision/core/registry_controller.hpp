// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/supervision/core/node_registry.hpp"
#include "bulwark/supervision/core/voter_keeper.hpp"

namespace bulwark::enrolment {

/// Describes one action for the leader.
struct controller_step {
  enum class kind : std::uint8_t {
    take_in,    ///< Add `node` to the group as a learner.
    assign,     ///< Make `voters` the voters.
    hand_over,  ///< Transfer the leadership to `node`.
    take_out,   ///< Remove `node` from the group.
    tell,       ///< Submit the command `told` to the registry.
  };
  kind what = kind::tell;
  std::uint32_t node = 0;
  std::vector<std::uint32_t> voters{};
  command told{};
};
using keeper_step = controller_step;  ///< Release 0.2.0 used this name.

/// Reconciles the group with the node registry. New nodes become learners, an odd number of voters is spread
/// over the zones, and a leaving node loses its vote before it stops. Each step is derived from the current
/// state, so a new leader continues where the previous leader stopped. A failure never lowers the number of
/// voters.
///
/// The class is pure and not thread-safe. Only the leader asks it for steps.
class registry_controller {
 public:
  using health = voter_keeper::node_health;

  /// A node becomes a voter only after it has been up for this long.
  static constexpr duration settling_time = std::chrono::seconds{2};

  /// A voter that is down for `down_timeout` loses its vote to a node that is up. A node that never finished
  /// joining is released after ten times that long. A timeout of 0 disables both.
  explicit registry_controller(duration down_timeout) : down_timeout_{down_timeout} {}

  /// Nodes that are missing from `group` count as down. The leader always counts as up.
  std::optional<controller_step> next(const node_registry& registry, const voter_keeper::situation& group,
                                      std::uint32_t leader, instant now);
  /// Names the nodes whose data must move before they may be released.
  void set_needed_nodes(std::vector<std::uint32_t> nodes) { needed_ = std::move(nodes); }

  /// Call this while the node is not the leader. Each leader measures uptimes and downtimes from scratch.
  void rest() { seen_.clear(); }

 private:
  struct seen_node {
    health state = health::down;
    instant since{};
    duration elapsed{};
  };

  [[nodiscard]] bool has_been(std::uint32_t node, health state, duration length) const;
  [[nodiscard]] std::optional<controller_step> step_for(std::uint32_t node, const node_registry& registry,
                                                        const voter_keeper::situation& group) const;
  /// Returns the voters in ascending order, or an empty list if none can be chosen now.
  [[nodiscard]] std::vector<std::uint32_t> choose_voters(const node_registry& registry,
                                                         const voter_keeper::situation& group,
                                                         std::uint32_t leader) const;

  duration down_timeout_;
  std::vector<std::uint32_t> needed_;
  std::map<std::uint32_t, seen_node> seen_;
};
using register_keeper = registry_controller;  ///< Release 0.2.0 used this name.

}  // namespace bulwark::enrolment
