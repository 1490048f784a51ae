// SPDX-License-Identifier: BSD-3-Clause
#include "fault_injector.hpp"

#include <algorithm>

#include "process/graceful_stop.hpp"
#include "tree_inspection.hpp"

namespace bulwark::testkit::detail {

void fault_injector::note_fault(const std::string& text) const {
  cluster_.environment.recorder.note("FAULT: " + text);
}

void fault_injector::kill(std::uint32_t node) const {
  if (!cluster_.node(node).is_running()) return;
  note_fault(node_name(node) + " is killed");
  cluster_.end_process(node);
}

void fault_injector::drain(std::uint32_t node) const {
  if (!cluster_.node(node).is_running()) return;
  note_fault(node_name(node) + " is drained");
  stop_gracefully(cluster_.running_process(node));
}

void fault_injector::pause(std::uint32_t node) const {
  cluster_.running_process(node).is_paused = true;
  note_fault(node_name(node) + " is paused");
}

void fault_injector::resume(std::uint32_t node) const {
  if (cluster_.node(node).is_running() && std::exchange(cluster_.running_process(node).is_paused, false))
    cluster_.environment.recorder.note(node_name(node) + " resumes");
}

void fault_injector::crash(std::uint32_t node, const std::string& path, const std::string& reason) const {
  auto& process = cluster_.running_process(node);
  const auto victim = process.find(path);
  if (!victim) {
    auto problem = "no actor runs at \"" + process.name() + '/' + path + "\"; the node has:";
    for (const auto& [known, state] : process.children())
      problem.append("\n  ").append(process.name()).append("/").append(known).append(" ").append(state);
    throw test_cluster_error{problem};
  }
  note_fault(process.name() + '/' + path + " crashes");
  const process_scope scope{process};
  inject_crash(victim, reason);
}

void fault_injector::switch_off(std::uint32_t node) const {
  cluster_.end_process(node);
  cluster_.environment.network.cut_power(node);
  ++cluster_.node(node).boots;
}

void fault_injector::power_cut(std::uint32_t node) const {
  const bool loses_data = cluster_.node(node).disk->cut_power() > 0;
  note_fault(node_name(node) + (loses_data ? " loses power and unsynced writes" : " loses power"));
  switch_off(node);
}

void fault_injector::lose_disk(std::uint32_t node) const {
  cluster_.replace_disk(node);
  note_fault(node_name(node) + " loses its disk");
  switch_off(node);
}

void fault_injector::skew_clock(std::uint32_t node, duration offset) const {
  const auto origin = cluster_.environment.options.start_time + offset;
  if (std::exchange(cluster_.node(node).clocks.system_origin, origin) == origin) return;
  const auto clock = "the clock of " + node_name(node);
  if (offset == duration::zero()) return cluster_.environment.recorder.note(clock + " is correct again");
  note_fault(clock + " is off by " + duration_text(offset));
}

void fault_injector::set_network(const node_list& nodes, const network_quality& quality) const {
  const bool has_valid_loss = quality.loss >= 0 && quality.loss <= 0.9;
  if (quality.delay < std::chrono::microseconds{1} || quality.delay > std::chrono::hours{1} ||
      !has_valid_loss)
    throw test_cluster_error{
        "set_network() expects a delay of 1 microsecond to 1 hour, and a loss of 0 to 0.9"};
  const auto network = "the network of " + names_of(nodes);
  for (const auto node : nodes) cluster_.environment.network.set_quality(node, quality);
  if (quality.delay == network_quality{}.delay && quality.loss == 0)
    return cluster_.environment.recorder.note(network + " is normal again");
  note_fault(network + " has a delay of " + duration_text(quality.delay) + " and loses " +
             std::to_string(static_cast<int>(quality.loss * 100)) + " % of its packets");
}

std::function<void()> fault_injector::partition(node_list senders, node_list receivers,
                                                bool is_one_way) const {
  if (senders.empty()) senders = all_except(receivers);
  if (receivers.empty()) receivers = all_except(senders);
  const auto description = is_one_way
                               ? "one-way partition from " + names_of(senders) + " to " + names_of(receivers)
                               : "partition between " + names_of(senders) + " and " + names_of(receivers);
  std::vector<std::pair<std::uint32_t, std::uint32_t>> routes;
  for (const auto from : senders) {
    for (const auto to : receivers) {
      routes.emplace_back(from, to);
      if (!is_one_way) routes.emplace_back(to, from);
    }
  }
  auto& environment = cluster_.environment;
  note_fault(description);
  for (const auto& [from, to] : routes) environment.network.block(from, to);
  return [&environment, routes, description] {
    environment.recorder.note("the " + description + " ends");
    for (const auto& [from, to] : routes) environment.network.unblock(from, to);
  };
}

fault_injector::node_list fault_injector::all_except(const node_list& excluded) const {
  auto nodes = cluster_.node_ids();
  for (const auto node : excluded) std::erase(nodes, node);
  return nodes;
}

std::string fault_injector::names_of(const node_list& nodes) const {
  std::string names;
  for (const auto node : nodes) {
    if (!names.empty()) names += ", ";
    names += node_name(cluster_.node(node).id);
  }
  return names;
}

}  // namespace bulwark::testkit::detail
