// SPDX-License-Identifier: BSD-3-Clause
#include "replica_steps.hpp"

#include <algorithm>

namespace bulwark::consensus::placement {

namespace {

reported_configuration report_of(const configuration& group) {
  reported_configuration report{group.at};
  for (const auto& node : group.nodes) {
    auto& list = node.votes ? report.voters : report.learners;
    list.push_back(node.id);
  }
  return report;
}

change_members member_change(change_kind kind, node_id node, node_id replacement = node_id::none) {
  return {.kind = kind, .node = node, .by = replacement, .address = {}};
}

std::optional<change_members> next_change(const partition& entry, const leader_state& leader) {
  const auto* move = entry.active_move();
  for (const auto& node : leader.group.nodes)
    if (!node.votes && (!move || node.id != move->target)) return member_change(change_kind::remove, node.id);
  // Until the target has registered, it may still run a replica of an earlier assignment, which it is about
  // to erase.
  if (!move || entry.find(move->target)->disk == disk_id::none) return std::nullopt;
  if (!leader.group.find(move->target)) return member_change(change_kind::add, move->target);
  if (move->source == leader.self) return std::nullopt;
  return member_change(change_kind::replace, move->source, move->target);
}

}  // namespace

replica_record new_record(const assignment& assigned, disk_id random_id) {
  return {{assigned.node, assigned.version, random_id}};
}

node_step next_node_step(const partition_map& map, std::uint32_t index, node_id self,
                         const std::optional<replica_record>& stored) {
  if (index >= map.partitions.size()) return node_step::none;
  const auto& entry = map.partitions[index];
  const auto* assigned = entry.find(self);
  if (!stored) return assigned ? node_step::create : node_step::none;
  if (map.version < stored->assigned.version) return node_step::none;
  if (!assigned || assigned->version != stored->assigned.version) return node_step::erase;
  if (!stored->founders.empty()) return node_step::none;
  // The registration proves that the assignment was not taken from an outdated map.
  if (assigned->disk != stored->assigned.disk) return node_step::register_disk;
  if (!entry.is_founded()) return node_step::none;
  // An empty replica may run only once a majority has the data. Otherwise empty ones could choose slot 1.
  return map.is_unfinished(index) ? node_step::seed : node_step::start;
}

replica_options with_identity(replica_options options, const replica_record& stored) {
  options.self = stored.assigned.node;
  options.members.clear();
  for (const auto& founder : stored.founders) options.members.push_back(founder.node);
  options.joins = !std::ranges::contains(options.members, options.self);
  // Any other replica, even on a founder's node, votes only once a configuration names its disk.
  const bool is_founder = std::ranges::contains(stored.founders, stored.assigned);
  options.disk = {stored.assigned.disk, is_founder ? disk_standing::sound : disk_standing::forgot, {}};
  return options;
}

leader_steps next_leader_steps(const partition& entry, const leader_state& leader) {
  leader_steps steps;
  // The slot after a configuration is chosen by the new voters, so a majority of them has stored it.
  const bool is_acknowledged = leader.applied > leader.group.at;
  if (leader.group.at > entry.reported.at && is_acknowledged) steps.report = report_of(leader.group);
  // A change is void unless its base is still in force. Basing it only on the reported configuration
  // therefore lets the map know which changes are still possible.
  if (leader.group.at == entry.reported.at) steps.change = next_change(entry, leader);
  // Two nodes with maps of different ages would otherwise pass the leadership back and forth.
  if (leader.is_map_current && entry.preferred_leader != leader.self &&
      leader.group.is_voter(entry.preferred_leader))
    steps.transfer_to = entry.preferred_leader;
  return steps;
}

}  // namespace bulwark::consensus::placement
