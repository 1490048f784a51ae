// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "bulwark/supervision/core/placement_word.hpp"
#include "services_state.hpp"

namespace bulwark {

/// Looks after the distributed children that nothing here would start: their tree was killed, or this program
/// does not declare them. Gives up the names that this node still holds for them, wherever they are placed by
/// now, and declines those that were placed here, or nowhere. A keeper that comes later offers to run them.
/// What all members decline is forgotten, at the word of the first of them.
///
/// Owner: one services actor, in whose turns all of it happens
class services_orphans {
 public:
  /// To the group.
  using teller = std::function<void(const group_command&)>;

  services_orphans(caf::event_based_actor& self, const services_state& state) : self_{self}, state_{state} {}

  /// The group may have changed, or time passed.
  void look(const membership_group& group, node_life life, instant now, const teller& tell);
  /// An actor that is monitored has ended.
  void ended(const caf::actor_addr& who);

 private:
  struct orphan {
    orphan(instant now, placing::place child);
    instant due;
    instant forgotten_from;  ///< if no member takes it until then
    placement_word word;
    instant next_release{};
    caf::actor_addr tree{};  ///< what an earlier keeper started, until it has ended
  };

  [[nodiscard]] bool is_orphan(const std::string& child, const placed_child& placed,
                               const membership_group& group, node_life life) const;
  void await_end_of_tree(const std::string& child, orphan& one);

  caf::event_based_actor& self_;
  const services_state& state_;
  std::map<std::string, orphan> orphans_;  ///< by child
};

}  // namespace bulwark
