// SPDX-License-Identifier: BSD-3-Clause
#include "groups/group_table.hpp"

#include <stdexcept>

namespace bulwark::consensus {

void group_table::add(const std::string& name, group_id id, child group) {
  const std::lock_guard guard{mutex_};
  for (const auto& [other, entry] : groups_) {
    if (other == name) throw std::invalid_argument{"there is a group \"" + name + "\" here already"};
    if (entry.id == id)
      throw std::invalid_argument{("group \"" + name + "\" has the same number as group \"").append(other) +
                                  "\", " + std::to_string(number(id)) +
                                  "; expected another name, or an explicit id"};
  }
  groups_.emplace(name, hosted{id, std::move(group)});
}

void group_table::remove(const std::string& name) {
  const std::lock_guard guard{mutex_};
  groups_.erase(name);
}

std::vector<child> group_table::children() const {
  const std::lock_guard guard{mutex_};
  std::vector<child> all;
  all.reserve(groups_.size());
  for (const auto& [name, entry] : groups_) all.push_back(entry.group);
  return all;
}

child groups_child(const std::string& name, const caf::actor& ref, std::shared_ptr<const group_table> table) {
  auto branch = supervisor_child(member_tree(name, restart_strategy::one_for_one));
  branch.ref = ref;
  branch.gone = [table](bool is_permanent) {
    for (const auto& group : table->children()) group.gone(is_permanent);
  };
  branch.start = [name, table = std::move(table)](caf::actor_system& system, const caf::actor& parent) {
    auto options = member_tree(name, restart_strategy::one_for_one, table->children());
    options.parent = parent;
    return spawn_supervisor(system, std::move(options));
  };
  return branch;
}

}  // namespace bulwark::consensus
