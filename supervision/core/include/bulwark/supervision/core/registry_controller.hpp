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

/// One thing for the leader to do.
struct controller_step {
  enum class kind : std::uint8_t {
    take_in,    ///< `node` is to learn in the group
    assign,     ///< `voters` are to vote
    hand_over,  ///< `node` is to lead
    take_out,   ///< `node` is to leave the group
    tell,       ///< the register gets `told`
  };
  kind what = kind::tell;
  std::uint32_t node = 0;
  std::vector<std::uint32_t> voters{};
  command told{};
};
using keeper_step = controller_step;  ///< Release 0.2.0 used this name.

/// Makes the group follow the register: newcomers learn, an odd number votes, spread over the zones, and
/// whoever leaves loses its vote before it stops. Each step follows from how things are, so another leader
/// goes on where one was lost. A failure never lowers the number of voters.
///
/// Pure; asked by the node that leads. Not thread-safe.
class registry_controller {
 public:
  using health = voter_keeper::node_health;

  /// A node gets a vote only after it has been up for so long.
  static constexpr duration settling_time = std::chrono::seconds{2};

  /// `patience`: a voter that is down for so long gives its vote to a node that is up; after ten times that a
  /// node that never came is given up. 0: neither.
  explicit registry_controller(duration patience) : patience_{patience} {}

  /// Nodes that `group` does not name are down; the leader is up, whatever that says.
  std::optional<controller_step> next(const node_registry& known, const voter_keeper::situation& group,
                                      std::uint32_t leader, instant now);
  /// This node does not lead: whoever does counts for itself.
  void rest() { seen_.clear(); }

 private:
  struct seen_node {
    health is = health::down;
    instant since{};
    duration so_long{};
  };

  [[nodiscard]] bool has_been(std::uint32_t node, health how, duration length) const;
  [[nodiscard]] std::optional<controller_step> see_to(std::uint32_t node, const node_registry& known,
                                                      const voter_keeper::situation& group) const;
  /// Ascending; empty if nothing can be chosen now.
  [[nodiscard]] std::vector<std::uint32_t> choose(const node_registry& known,
                                                  const voter_keeper::situation& group,
                                                  std::uint32_t leader) const;

  duration patience_;
  std::map<std::uint32_t, seen_node> seen_;
};
using register_keeper = registry_controller;  ///< Release 0.2.0 used this name.

}  // namespace bulwark::enrolment
