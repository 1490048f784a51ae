// SPDX-License-Identifier: BSD-3-Clause
#include "placement_world.hpp"

#include <algorithm>

namespace bulwark::test {

using namespace consensus;
using namespace consensus::placement;
using namespace std::chrono_literals;

namespace {

std::vector<node_id> root_voters() { return {node_id{1}, node_id{2}, node_id{3}}; }

}  // namespace

placement_world::placement_world(const placement_scenario& scenario)
    : network{scenario.seed}, root{network, root_voters()}, scenario_{scenario} {
  root.on_value = [this](node_id id, const std::string& position) {
    apply(id, commands_.at(std::stoul(position)));
  };
  while (nodes_.size() < scenario.nodes) join();
}

node_id placement_world::join() {
  const node_id id{static_cast<std::uint32_t>(nodes_.size() + 1)};
  nodes_[id].info.zone = std::to_string(number(id) % scenario_.zones);
  nodes_[id].records.resize(scenario_.partitions);
  restart(id);
  take_turns(id);
  return id;
}

void placement_world::kill(node_id id) {
  root.stop(id);
  for (auto& [index, group] : groups) group.stop(id);
  nodes_.at(id).map = {};
  nodes_.at(id).applied_commands = 0;
}

void placement_world::restart(node_id id) {
  if (root.find(id)) return;
  auto options = base_options();
  options.self = id;
  options.members = root_voters();
  options.joins = std::ranges::count(options.members, id) == 0;
  root.start(options);
  for (std::uint32_t index = 0; index < scenario_.partitions; ++index) start_replica(id, index);
}

void placement_world::lose_partitions(node_id id) {
  kill(id);
  for (auto& [index, group] : groups) group.erase(id);
  std::ranges::fill(nodes_.at(id).records, std::nullopt);
}

void placement_world::set_condition(node_id id, node_condition condition) {
  nodes_.at(id).info.condition = condition;
}

replica_options placement_world::base_options() {
  replica_options options;
  options.seed = network.random();
  options.learn_bytes = 256;  // Replays and snapshot transfers take many steps.
  options.cached_bytes = 1024;
  options.window = 4;
  return options;
}

bool placement_world::is_reachable(node_id id, node_id observer) const {
  return root.find(id) && network.isolated.contains(id) == network.isolated.contains(observer);
}

cluster_view placement_world::view_from(node_id observer) const {
  cluster_view view;
  for (const auto& [id, state] : nodes_) {
    view[id] = state.info;
    if (is_reachable(id, observer)) continue;
    const bool has_failed = network.now() - state.last_reachable > scenario_.replace_after;
    view[id].condition = has_failed ? node_condition::failed : node_condition::down;
  }
  return view;
}

void placement_world::submit(node_id id, map_command command) {
  commands_.push_back(std::move(command));
  root.request(id, request_kind::write, std::to_string(commands_.size() - 1));
}

void placement_world::apply(node_id id, const map_command& command) {
  auto& state = nodes_.at(id);
  state.map.apply(command);
  if (++state.applied_commands <= newest_commands_) return;
  ++newest_commands_;
  if (newest_map_.apply(command)) ++steps;
  check_assignments();
}

void placement_world::check_assignments() {
  for (const auto& [index, group] : groups)
    for (const auto& voter : group.chosen_configuration().nodes)
      network.found.expect(!voter.votes || map().partitions[index].find(voter.id),
                           "a voter has no assignment");
  const auto moves = std::ranges::count_if(
      map().partitions, [](const partition& entry) { return entry.active_move() != nullptr; });
  network.found.expect(moves <= 1, "several moves are active");
}

void placement_world::take_turns(node_id id) {
  network.after(network.up_to(100ms), [this, id] { take_turns(id); });
  if (!root.find(id)) return;
  if (root.leads(id)) lead_root(id);
  for (std::uint32_t index = 0; index < scenario_.partitions; ++index) {
    maintain_replica(id, index);
    if (nodes_.at(id).records[index] && groups.contains(index) && groups.at(index).leads(id))
      lead_partition(id, index);
  }
}

void placement_world::lead_root(node_id id) {
  for (auto& [peer, state] : nodes_) {
    if (is_reachable(peer, id)) state.last_reachable = network.now();
    if (!root.find(id)->group().find(peer)) root.step(id, change_members{.node = peer, .address = {}});
  }
  const auto& own_map = nodes_.at(id).map;
  auto command = plan_next(own_map, view_from(id));
  if (own_map.partitions.empty())
    command = plan_partitions(view_from(id), scenario_.partitions, scenario_.copies);
  if (command) submit(id, *command);
}

void placement_world::lead_partition(node_id id, std::uint32_t index) {
  auto& group = groups.at(index);
  if (network.random.below(2) == 0) {
    const auto kind = network.random.below(2) == 0 ? request_kind::write : request_kind::read;
    group.request(id, kind, std::to_string(++last_value_));
  }
  const auto& own_map = nodes_.at(id).map;
  if (own_map.partitions.empty()) return;
  const auto in_root = root.find(id)->status();
  const bool is_map_current =
      in_root.leader != ballot{} && in_root.has_quorum && in_root.applied == in_root.chosen;
  const auto* leader = group.find(id);
  const auto next = next_leader_steps(own_map.partitions[index],
                                      {id, leader->group(), leader->status().applied, is_map_current});
  if (next.report) submit(id, report_configuration{index, *next.report});
  if (next.change) group.step(id, *next.change);
  if (next.transfer_to != node_id::none) group.step(id, transfer{0, next.transfer_to});
}

void placement_world::maintain_replica(node_id id, std::uint32_t index) {
  const auto& own_map = nodes_.at(id).map;
  auto& stored = nodes_.at(id).records[index];
  switch (next_node_step(own_map, index, id, stored)) {
    case node_step::none:
    case node_step::seed: return;
    case node_step::register_disk: return submit(id, register_replica{index, stored->assigned});
    case node_step::create:
      stored = new_record(*own_map.partitions[index].find(id), disk_id{network.random()});
      break;
    case node_step::start:
      stored->founders = own_map.partitions[index].founders;
      start_replica(id, index);
      break;
    case node_step::erase: erase_replica(id, index); break;
  }
  ++steps;
}

void placement_world::start_replica(node_id id, std::uint32_t index) {
  const auto& stored = nodes_.at(id).records[index];
  if (!stored || stored->founders.empty()) return;
  auto options = with_identity(base_options(), *stored);
  options.snapshot_entries = 16;
  auto founders = options.members;
  std::ranges::sort(founders);
  auto& group = groups.try_emplace(index, network, founders).first->second;
  group.on_reconfiguration = [this] {
    ++steps;
    check_assignments();
  };
  group.start(options);
}

void placement_world::erase_replica(node_id id, std::uint32_t index) {
  auto& stored = nodes_.at(id).records[index];
  if (!stored->founders.empty()) {
    network.found.expect(!groups.at(index).chosen_configuration().is_voter(id), "a voter erased its replica");
    groups.at(index).erase(id);
  }
  stored.reset();
}

bool placement_world::run_until(const std::function<bool()>& is_done, duration limit) {
  const auto deadline = network.now() + limit;
  while (!network.found.any() && network.now() < deadline) {
    if (is_done()) return true;
    network.run_next();
  }
  return false;
}

void placement_world::run_for(duration time) {
  run_until([] { return false; }, time);
}

std::string placement_world::unfinished_work() const {
  if (groups.size() < scenario_.partitions) return "a partition has not started";
  for (const auto& [index, group] : groups) {
    const auto& entry = map().partitions[index];
    const auto& chosen = group.chosen_configuration();
    const auto name = "partition " + std::to_string(index) + " (" + to_string(chosen) + ")";
    if (entry.move) return name + " is moving to " + to_string(entry.move->target);
    if (chosen.at != entry.reported.at || chosen.nodes.size() != scenario_.copies)
      return name + " differs from the map";
    if (!group.leads(entry.preferred_leader))
      return name + " is not led by " + to_string(entry.preferred_leader);
    for (const auto& [id, state] : nodes_) {
      const auto* replica = group.find(id);
      const bool votes = replica && replica->group() == chosen && replica->status().disk == disk_vote::given;
      if (chosen.is_voter(id) && !votes) return name + " lacks the vote of " + to_string(id);
      if (!chosen.is_voter(id) && root.find(id) && state.records[index])
        return name + " is still stored on " + to_string(id);
    }
  }
  if (plan_next(map(), view_from(leader_of(root)))) return "the planner has more to do";
  return {};
}

std::string placement_world::settle(duration limit) {
  const auto deadline = network.now() + limit;
  std::string problem;
  do {
    std::map<std::uint32_t, std::uint64_t> succeeded_before;
    for (const auto& [index, group] : groups) succeeded_before[index] = group.succeeded;
    run_for(1s);
    if (network.found.any()) return network.found.first();
    problem = unfinished_work();
    for (const auto& [index, group] : groups)
      if (group.succeeded == succeeded_before[index])
        problem += "; partition " + std::to_string(index) + " does not serve";
  } while (!problem.empty() && network.now() < deadline);
  return problem;
}

std::size_t placement_world::replicas_on(node_id id) const {
  const auto count =
      std::ranges::count_if(nodes_.at(id).records, [](const auto& stored) { return stored.has_value(); });
  return static_cast<std::size_t>(count);
}

node_id placement_world::leader_of(const checked_group& group) const {
  for (const auto& [id, state] : nodes_)
    if (group.leads(id)) return id;
  return node_id::none;
}

std::uint64_t placement_world::total(std::uint64_t checked_group::*counter) const {
  std::uint64_t sum = 0;
  for (const auto& [index, group] : groups) sum += group.*counter;
  return sum;
}

}  // namespace bulwark::test
