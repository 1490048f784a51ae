// SPDX-License-Identifier: BSD-3-Clause
#include "balancing.hpp"

#include <algorithm>
#include <deque>
#include <list>

namespace bulwark::consensus::placement {

namespace {

struct search_node {
  node_id id{};
  const std::vector<std::uint32_t>* partitions = nullptr;
  std::optional<handover> first_link{};  ///< The start of the chain that reaches this node.

  [[nodiscard]] std::size_t count() const { return partitions->size(); }
};

/// Searches breadth-first from the busiest nodes of `unvisited`, which is sorted by count, and removes the
/// nodes that it reaches.
std::optional<handover> search_from_busiest(std::list<search_node>& unvisited,
                                            const std::function<bool(const handover&)>& is_allowed) {
  const auto highest = unvisited.back().count();
  std::deque<search_node> queue;
  while (!unvisited.empty() && unvisited.back().count() == highest) {
    queue.push_back(unvisited.back());
    unvisited.pop_back();
  }
  for (; !queue.empty(); queue.pop_front()) {
    const auto source = queue.front();
    for (auto target = unvisited.begin(); target != unvisited.end();) {
      const auto movable = std::ranges::find_if(*source.partitions, [&](std::uint32_t index) {
        return is_allowed({index, source.id, target->id});
      });
      if (movable == source.partitions->end()) {
        ++target;
        continue;
      }
      target->first_link = source.first_link.value_or(handover{*movable, source.id, target->id});
      if (target->count() + 2 <= highest) return target->first_link;
      queue.push_back(*target);
      target = unvisited.erase(target);
    }
  }
  return std::nullopt;
}

}  // namespace

std::optional<handover> next_handover(const partitions_by_node& held,
                                      const std::function<bool(const handover&)>& is_allowed) {
  std::list<search_node> unvisited;
  for (const auto& [node, partitions] : held) unvisited.push_back({node, &partitions});
  unvisited.sort(
      [](const search_node& left, const search_node& right) { return left.count() < right.count(); });
  // No chain leads out of the nodes that a failed search has reached, so later searches can ignore them.
  while (!unvisited.empty() && unvisited.front().count() + 2 <= unvisited.back().count())
    if (const auto found = search_from_busiest(unvisited, is_allowed)) return found;
  return std::nullopt;
}

}  // namespace bulwark::consensus::placement
