// SPDX-License-Identifier: BSD-3-Clause
#include "placement/census.hpp"

#include <algorithm>

namespace bulwark::consensus::placement {

void census::add(node_summary summary, instant now) {
  auto& known = summaries_[summary.node];
  known = {std::move(summary), now};
}

void census::expire(instant now) {
  std::erase_if(summaries_,
                [now](const auto& known) { return now - known.second.received_at > summary_lifetime; });
}

std::set<std::uint32_t> census::nodes() const {
  std::set<std::uint32_t> known;
  for (const auto& [node, heard] : summaries_) known.insert(node);
  return known;
}

const node_summary* census::find(std::uint32_t node) const {
  const auto found = summaries_.find(node);
  return found == summaries_.end() ? nullptr : &found->second.summary;
}

const replica_summary* census::find(std::uint32_t node, std::uint32_t partition) const {
  const auto* summary = find(node);
  if (!summary || !summary->replicas.contains(partition)) return nullptr;
  return &summary->replicas.at(partition);
}

std::uint32_t census::highest_partition() const {
  std::uint32_t highest = 0;
  for (const auto& [node, known] : summaries_)
    if (!known.summary.replicas.empty()) highest = std::max(highest, known.summary.replicas.rbegin()->first);
  return highest;
}

std::uint32_t census::leader_of(std::uint32_t partition) const {
  std::pair<std::uint64_t, std::uint32_t> highest_ballot;
  for (const auto& [node, known] : summaries_)
    if (const auto* replica = find(node, partition); replica && replica->leader == node)
      highest_ballot = std::max(highest_ballot, {replica->round, node});
  return highest_ballot.second;
}

bool census::is_in_sync(std::uint32_t node, std::uint32_t partition) const {
  const auto* replica = find(node, partition);
  if (!replica || !replica->votes) return false;
  const auto* leader = find(replica->leader, partition);
  return leader && replica->applied >= leader->applied_earlier;
}

std::vector<std::uint32_t> census::successors(std::uint32_t partition, std::uint32_t self) const {
  std::vector<std::uint32_t> nodes;
  for (const auto& [node, known] : summaries_)
    if (node != self && known.summary.is_ready && is_in_sync(node, partition)) nodes.push_back(node);
  return nodes;
}

std::uint32_t census::most_advanced(std::uint32_t partition) const {
  std::pair<std::uint64_t, std::uint32_t> furthest;
  for (const auto& [node, known] : summaries_)
    if (const auto* replica = find(node, partition); replica && replica->applied > furthest.first)
      furthest = {replica->applied, node};
  return furthest.second;
}

}  // namespace bulwark::consensus::placement
