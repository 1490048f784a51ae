// SPDX-License-Identifier: BSD-3-Clause
#include "planner.hpp"

#include <algorithm>
#include <set>
#include <tuple>

#include "balancing.hpp"
#include "bulwark/actors/core/random.hpp"

namespace bulwark::consensus::placement {

namespace {

class planner {
 public:
  planner(const partition_map& map, const cluster_view& nodes, const std::set<std::uint32_t>& leaderless = {})
      : map_{map}, nodes_{nodes} {
    for (const auto& [id, node] : nodes) {
      if (node.condition != node_condition::up) continue;
      stored_.try_emplace(id);
      led_.try_emplace(id);
      zones_.insert(node.zone);
    }
    for (std::uint32_t index = 0; index < map.partitions.size(); ++index) {
      count(index, map.partitions[index]);
      if (has_majority(map.partitions[index]) && !leaderless.contains(index)) available_.push_back(index);
    }
  }

  [[nodiscard]] std::optional<map_command> next(const std::set<std::uint32_t>& overdue) const {
    if (auto command = replace_leader()) return command;
    if (lacks_founder_for_split()) return cancel_split{map_.version};
    for (std::uint32_t index = 0; index < map_.partitions.size(); ++index) {
      const auto& entry = map_.partitions[index];
      if (!entry.active_move()) continue;
      if (can_complete(index, *entry.active_move()) && !overdue.contains(index)) return std::nullopt;
      return cancel_move{map_.version, index};
    }
    if (const auto move = next_move())
      return start_move{map_.version, move->partition, move->source, move->target};
    if (is_splitting()) return std::nullopt;
    const auto transfer = next_handover(led_, [this](const handover& candidate) {
      const auto& entry = map_.partitions[candidate.partition];
      return may_lead(entry, candidate.target) && has_majority(entry);
    });
    if (transfer) return prefer_leader{map_.version, transfer->partition, transfer->target};
    return std::nullopt;
  }

  [[nodiscard]] std::size_t nodes_up() const { return stored_.size(); }

  /// Chooses the nodes of a new partition, with its leader first.
  std::vector<node_id> place(std::uint32_t index, std::uint32_t copies) {
    partition entry;
    std::vector<node_id> chosen;
    while (chosen.size() < copies) {
      chosen.push_back(best_target(index, entry, node_id::none));
      entry.replicas.push_back({chosen.back()});
    }
    std::ranges::stable_sort(chosen, {}, [this](node_id node) { return led_.at(node).size(); });
    entry.preferred_leader = chosen.front();
    count(index, entry);
    return chosen;
  }

 private:
  void count(std::uint32_t index, const partition& entry) {
    for (const auto& replica : entry.replicas)
      if (is_up(replica.node)) stored_[replica.node].push_back(index);
    if (is_up(entry.preferred_leader)) led_[entry.preferred_leader].push_back(index);
  }

  [[nodiscard]] node_condition condition_of(node_id node) const {
    const auto found = nodes_.find(node);
    return found == nodes_.end() ? node_condition::failed : found->second.condition;
  }

  [[nodiscard]] bool is_up(node_id node) const { return condition_of(node) == node_condition::up; }

  /// A partition that is not founded yet needs no majority to change its nodes.
  [[nodiscard]] bool has_majority(const partition& entry) const {
    const auto running = std::ranges::count_if(entry.reported.voters, [this](node_id node) {
      const auto condition = condition_of(node);
      return condition != node_condition::down && condition != node_condition::failed;
    });
    return !entry.is_founded() || 2 * running > std::ssize(entry.reported.voters);
  }

  /// Only the nodes of its parent can found a new partition.
  [[nodiscard]] bool lacks_founder_for_split() const {
    if (map_.partitions.size() <= map_.shards().count + 1) return false;
    const auto& child = map_.partitions.back();
    return !child.is_founded() && std::ranges::any_of(child.replicas, [this](const assignment& replica) {
      return !is_up(replica.node);
    });
  }

  /// Balancing waits meanwhile, because it would prolong the pause of the keys.
  [[nodiscard]] bool is_splitting() const {
    return std::ranges::any_of(map_.splits.unfinished,
                               [this](std::uint32_t child) { return map_.is_pinned(child); });
  }

  [[nodiscard]] bool is_available(std::uint32_t index) const {
    return std::ranges::binary_search(available_, index);
  }

  [[nodiscard]] bool can_complete(std::uint32_t index, const replica_move& move) const {
    return is_up(move.target) && is_available(index);
  }

  /// Ranks a voter as a leader; lower is better. The source of a move has to give up the leadership, even if
  /// the other voters are retiring too.
  [[nodiscard]] std::tuple<bool, bool, node_condition> leader_rank(const partition& entry,
                                                                   node_id node) const {
    const auto condition = condition_of(node);
    const bool is_unable = condition == node_condition::down || condition == node_condition::failed ||
                           !std::ranges::contains(entry.reported.voters, node);
    return {is_unable, entry.active_move() && entry.active_move()->source == node, condition};
  }

  [[nodiscard]] bool may_lead(const partition& entry, node_id node) const {
    return std::ranges::contains(entry.reported.voters, node) && is_up(node);
  }

  [[nodiscard]] std::optional<map_command> replace_leader() const {
    for (const auto index : available_) {
      const auto& entry = map_.partitions[index];
      if (!entry.is_founded() || (!entry.move && may_lead(entry, entry.preferred_leader))) continue;
      const auto best = std::ranges::min(entry.reported.voters, {}, [&](node_id node) {
        return std::tuple{leader_rank(entry, node), is_up(node) ? led_.at(node).size() : 0};
      });
      if (leader_rank(entry, best) < leader_rank(entry, entry.preferred_leader))
        return prefer_leader{map_.version, index, best};
    }
    return std::nullopt;
  }

  /// Counts the replicas in a zone, apart from `source` and those that will be replaced anyway.
  [[nodiscard]] std::ptrdiff_t replicas_in(const std::string& zone, const partition& entry,
                                           node_id source) const {
    return std::ranges::count_if(entry.replicas, [&](const assignment& replica) {
      const auto condition = condition_of(replica.node);
      return replica.node != source && condition != node_condition::failed &&
             condition != node_condition::retiring && nodes_.at(replica.node).zone == zone;
    });
  }

  /// Returns how many fewer replicas share a zone with the moved one afterwards.
  [[nodiscard]] std::ptrdiff_t zone_gain(const partition& entry, node_id source,
                                         const std::string& target_zone) const {
    return replicas_in(nodes_.at(source).zone, entry, source) - replicas_in(target_zone, entry, source);
  }

  /// Returns the best node to take the place of `source`, or none. A hash breaks ties, so that the partitions
  /// of one node have many different peers.
  [[nodiscard]] node_id best_target(std::uint32_t index, const partition& entry, node_id source,
                                    bool may_be_avoided = false) const {
    std::vector<std::tuple<std::ptrdiff_t, std::size_t, std::uint64_t, node_id>> candidates;
    for (const auto& [node, partitions] : stored_)
      if (!entry.find(node) && (may_be_avoided || !nodes_.at(node).is_avoided))
        candidates.emplace_back(replicas_in(nodes_.at(node).zone, entry, source), partitions.size(),
                                random_stream::at(std::uint64_t{index} << 32 | number(node)), node);
    return candidates.empty() ? node_id::none : std::get<node_id>(std::ranges::min(candidates));
  }

  /// Moves a replica off a node in this condition, from the partition that has most such replicas.
  [[nodiscard]] std::optional<handover> evacuate(node_condition condition, bool may_use_avoided) const {
    const auto is_affected = [&](const assignment& replica) {
      return condition_of(replica.node) == condition;
    };
    std::optional<handover> chosen;
    std::ptrdiff_t most_affected = 0;
    for (const auto index : available_) {
      const auto& entry = map_.partitions[index];
      const auto affected = std::ranges::count_if(entry.replicas, is_affected);
      if (entry.move || affected <= most_affected || map_.is_pinned(index)) continue;
      const auto source = std::ranges::find_if(entry.replicas, is_affected)->node;
      const auto target = best_target(index, entry, source, may_use_avoided);
      if (target == node_id::none) continue;
      chosen = handover{index, source, target};
      most_affected = affected;
    }
    return chosen;
  }

  /// Moves that are not urgent wait until all replicas of the partition are up.
  [[nodiscard]] bool is_healthy(const partition& entry) const {
    return entry.is_founded() && !entry.move &&
           std::ranges::all_of(entry.replicas,
                               [this](const assignment& replica) { return is_up(replica.node); });
  }

  [[nodiscard]] std::optional<handover> spread_over_zones() const {
    for (const auto index : available_) {
      const auto& entry = map_.partitions[index];
      if (!is_healthy(entry)) continue;
      const auto source = std::ranges::max(entry.reported.voters, {}, [&](node_id node) {
        return std::tuple{replicas_in(nodes_.at(node).zone, entry, node), stored_.at(node).size()};
      });
      const auto is_better = [&](const std::string& zone) { return zone_gain(entry, source, zone) > 0; };
      if (std::ranges::none_of(zones_, is_better)) continue;
      const auto target = best_target(index, entry, source);
      if (target != node_id::none && is_better(nodes_.at(target).zone))
        return handover{index, source, target};
    }
    return std::nullopt;
  }

  [[nodiscard]] std::optional<handover> next_move() const {
    for (const bool may_use_avoided : {false, true})
      for (const auto condition : {node_condition::failed, node_condition::retiring})
        if (const auto move = evacuate(condition, may_use_avoided)) return move;
    if (is_splitting()) return std::nullopt;
    if (const auto move = spread_over_zones()) return move;
    return next_handover(stored_, [this](const handover& candidate) {
      const auto& entry = map_.partitions[candidate.partition];
      return !entry.find(candidate.target) && is_healthy(entry) && is_available(candidate.partition) &&
             !nodes_.at(candidate.target).is_avoided &&
             zone_gain(entry, candidate.source, nodes_.at(candidate.target).zone) >= 0;
    });
  }

  const partition_map& map_;
  const cluster_view& nodes_;
  // These three cover only the nodes that are up.
  partitions_by_node stored_;
  partitions_by_node led_;
  std::set<std::string> zones_;
  std::vector<std::uint32_t> available_;  ///< The partitions that have a majority.
};

}  // namespace

std::optional<create_partitions> plan_partitions(const cluster_view& nodes, std::uint32_t count,
                                                 std::uint32_t copies) {
  const partition_map empty;
  planner placer{empty, nodes};
  if (count == 0 || copies == 0 || placer.nodes_up() < copies) return std::nullopt;
  create_partitions command;
  for (std::uint32_t index = 0; index < count; ++index) command.nodes.push_back(placer.place(index, copies));
  return command;
}

std::optional<map_command> plan_next(const partition_map& map, const cluster_view& nodes,
                                     const std::set<std::uint32_t>& leaderless,
                                     const std::set<std::uint32_t>& overdue) {
  return planner{map, nodes, leaderless}.next(overdue);
}

std::string critical_zone(const std::vector<node_id>& voters, const cluster_view& nodes) {
  std::set<std::string> zones;
  for (const auto& [id, node] : nodes)
    if (!node.zone.empty()) zones.insert(node.zone);
  if (zones.size() < 2) return {};
  for (const auto& zone : zones) {
    const auto in_zone = std::ranges::count_if(
        voters, [&](node_id voter) { return nodes.contains(voter) && nodes.at(voter).zone == zone; });
    if (in_zone > 1 && 2 * in_zone >= std::ssize(voters)) return zone;
  }
  return {};
}

}  // namespace bulwark::consensus::placement
