// SPDX-License-Identifier: BSD-3-Clause
#include "fault_injector.hpp"

#include <algorithm>

#include "process/graceful_stop.hpp"
#include "tree_inspection.hpp"

namespace bulwark::testkit::detail {

namespace {

void require_time(const char* subject, duration time) {
  if (time <= duration::zero() || time > std::chrono::hours{1})
    throw test_cluster_error{std::string{subject} + " must be above zero, and at most an hour"};
}

}  // namespace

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

void fault_injector::require_link(std::uint32_t node, std::uint32_t peer) const {
  if (cluster_.node(node).id == cluster_.node(peer).id)
    throw test_cluster_error{"a link needs two different nodes, but both are " + node_name(node)};
}

std::function<void()> fault_injector::break_link(std::uint32_t node, std::uint32_t peer) const {
  require_link(node, peer);
  return partition({node}, {peer}, false);
}

std::function<void()> fault_injector::slow_link(std::uint32_t node, std::uint32_t peer,
                                                std::uint64_t bytes_per_second) const {
  require_link(node, peer);
  if (bytes_per_second < 1000) throw test_cluster_error{"a slow link needs at least 1000 bytes per second"};
  const auto link = "the link between " + node_name(node) + " and " + node_name(peer);
  const auto set_limit = [&network = cluster_.environment.network, node, peer](std::uint64_t limit) {
    network.limit(node, peer, limit);
    network.limit(peer, node, limit);
  };
  note_fault(link + " carries " + std::to_string(bytes_per_second) + " bytes per second");
  set_limit(bytes_per_second);
  return [&recorder = cluster_.environment.recorder, set_limit, link] {
    recorder.note(link + " is fast again");
    set_limit(0);
  };
}

std::function<void()> fault_injector::set_sync_time(std::uint32_t node, duration sync_time) const {
  cluster_.node(node).disk->set_sync_time(sync_time);
  return [&cluster = cluster_, node] {
    cluster.environment.recorder.note("the disk of " + node_name(node) + " is normal again");
    cluster.node(node).disk->set_sync_time(cluster.environment.options.capacity.sync_time);
  };
}

std::function<void()> fault_injector::slow_disk(std::uint32_t node, duration sync_time) const {
  require_time("the sync time of a slow disk", sync_time);
  note_fault("the disk of " + names_of({node}) + " takes " + duration_text(sync_time) + " for a sync");
  return set_sync_time(node, sync_time);
}

std::function<void()> fault_injector::hang_disk(std::uint32_t node) const {
  note_fault("the disk of " + names_of({node}) + " hangs");
  return set_sync_time(node, virtual_disk::forever);
}

std::function<void()> fault_injector::slow_node(std::uint32_t node, duration message_time) const {
  require_time("the message time of a slow node", message_time);
  cluster_.node(node).message_time = message_time;
  note_fault(node_name(node) + " takes " + duration_text(message_time) + " for a message");
  return [&cluster = cluster_, node] {
    cluster.environment.recorder.note(node_name(node) + " is fast again");
    cluster.node(node).message_time = cluster.environment.options.capacity.message_time;
  };
}

std::function<void()> fault_injector::flap(std::uint32_t node, duration down_time, duration up_time) const {
  require_time("the down time of a flapping node", down_time);
  require_time("the up time of a flapping node", up_time);
  cluster_.node(node).flapping = std::make_shared<bool>();
  freeze_once(node, down_time, up_time);
  return [injector = *this, node] { injector.stop_flapping(node); };
}

void fault_injector::freeze_once(std::uint32_t node, duration down_time, duration up_time) const {
  if (cluster_.node(node).is_running()) pause(node);
  auto& world = cluster_.environment.world;
  const std::weak_ptr flapping = cluster_.node(node).flapping;
  world.after(down_time, [injector = *this, node, flapping] {
    if (!flapping.expired()) injector.resume(node);
  });
  world.after(down_time + up_time, [=, injector = *this] {
    if (!flapping.expired()) injector.freeze_once(node, down_time, up_time);
  });
}

void fault_injector::stop_flapping(std::uint32_t node) const {
  if (std::exchange(cluster_.node(node).flapping, nullptr)) resume(node);
}

void fault_injector::heal() const {
  const auto& capacity = cluster_.environment.options.capacity;
  cluster_.environment.network.heal();
  for (const auto node : cluster_.node_ids()) {
    cluster_.node(node).disk->set_sync_time(capacity.sync_time);
    cluster_.node(node).message_time = capacity.message_time;
    stop_flapping(node);
  }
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
