// SPDX-License-Identifier: BSD-3-Clause
#include "cluster_report.hpp"

#include <algorithm>

#include "admin/backup_view.hpp"
#include "admin/json_fields.hpp"
#include "admin/node_file.hpp"
#include "admin/partition_view.hpp"
#include "admin/storage_view.hpp"
#include "admin/view_json.hpp"
#include "bulwark/actors/link.hpp"
#include "bulwark/cluster/directory.hpp"
#include "bulwark/cluster/failure.hpp"
#include "bulwark/cluster/health.hpp"
#include "bulwark/cluster/own_command.hpp"
#include "bulwark/cluster/plain_text.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "bulwark/cluster/rebuild_plan.hpp"

namespace bulwark::node {

namespace {

using cluster::field;
using cluster::field_or_null;
using nlohmann::json;

/// Returns the node as seen by a peer that considers it up, or null if no peer does.
const cluster::peer_view* seen_by_peer(const cluster::cluster_view& view, const std::string& id) {
  for (const auto& observer : view.nodes)
    for (const auto& peer : observer.peers)
      if (peer.id == id && peer.state == "up") return &peer;
  return nullptr;
}

cluster::cluster_view view_of(const node_hosts& hosts, const membership_group* group, const json& reports) {
  cluster::cluster_view view;
  view.has_launcher = false;
  view.launched = true;  // At least this node is running.
  for (const auto& [number, host] : hosts) {
    const auto id = cluster::name_of_node(number);
    auto& node = view.nodes.emplace_back(
        cluster::node_as_told(id, field_or_null(field_or_null(reports, id.c_str()), "status")));
    const auto* member = group ? group->nodes().find(number) : nullptr;
    if (!node.answered && member && member->state == member_state::removed) node.state = "removed";
  }
  for (auto& node : view.nodes) {
    if (node.answered || node.state == "removed") continue;
    const bool runs = !field_or_null(reports, node.id.c_str()).is_null() || seen_by_peer(view, node.id);
    node.state = runs ? "up" : "out of reach";
    node.may_vote_unasked = runs;
  }
  return view;
}

/// Returns the value that suggested commands need for --dir. It is empty if the node has no launcher, or if
/// the cluster is in the default directory.
std::string directory_for_commands(const control_options& local) {
  if (local.facts->launched_nodes == 0) return {};
  const auto directory = cluster::resolve_directory(local.directory / "..").root();
  try {
    return directory == cluster::resolve_directory({}).root() ? "" : directory.string();
  } catch (const cluster::failure&) {
    return directory.string();  // Without HOME, there is no default directory.
  }
}

json attention_json(const cluster::verdict& health, const std::string& directory) {
  auto list = json::array();
  for (const auto& text : health.problems)
    list.push_back(
        {{"level", "problem"},
         {"text", text},
         {"advice", health.advice.contains(text)
                        ? cluster::with_commands(health.advice.at(text), directory, cluster::program_name())
                        : ""}});
  for (const auto& text : health.notes) list.push_back({{"level", "note"}, {"text", text}, {"advice", ""}});
  return list;
}

/// Returns the URL of a node's dashboard, or null if a browser cannot reach it.
json dashboard_url(const json& status, const std::string& host) try {
  auto address = cluster::parse_address(field<std::string>(status, "monitor").value_or(""));
  if (is_wildcard(address.host)) address.host = host;
  return is_loopback(address.host) && !is_loopback(host) ? json{} : json("http://" + to_string(address));
} catch (const std::invalid_argument&) {
  return nullptr;
}

/// Returns the address at which the other nodes reach the node, or null if it is not known.
json peer_address_json(std::uint32_t node, const peer_list& peers, const std::string& host,
                       const json& status) try {
  if (const auto known = peers.addresses.find(node); known != peers.addresses.end())
    return to_string(known->second);
  auto address = cluster::parse_address(field<std::string>(status, "listen").value_or(""));
  if (is_wildcard(address.host)) address.host = host;
  return to_string(address);
} catch (const std::invalid_argument&) {
  return nullptr;
}

/// Returns the seconds since any peer last heard from the node, or null if no peer knows.
json seconds_down(const cluster::cluster_view& view, const std::string& id) {
  std::vector<double> silences_ms;
  for (const auto& observer : view.nodes)
    for (const auto& peer : observer.peers)
      if (peer.id == id && peer.silent_ms) silences_ms.push_back(*peer.silent_ms);
  if (silences_ms.empty()) return nullptr;
  return std::ranges::min(silences_ms) / 1000;
}

json node_entry_json(const cluster::cluster_view& view, const cluster::node_view& node,
                     const std::string& host, const peer_list& peers, json report) {
  auto out = report.is_object() ? std::move(report) : json::object();
  const auto status = std::move(out["status"]);
  out.erase("status");
  out["id"] = node.id;
  out["state"] = node.state == "up" && !node.answered ? "silent" : node.state;
  out["peers"] = json::array();
  out["address"] = peer_address_json(cluster::number_of(node.id), peers, host, status);
  if (node.state == "out of reach") out["down_s"] = seconds_down(view, node.id);
  if (!node.answered) return out;
  for (const auto* name : {"role", "chosen", "applied", "uptime_s", "connections", "version", "app_version"})
    out[name] = field_or_null(status, name);
  out["door"] = dashboard_url(status, host);
  for (const auto& peer : node.peers)
    if (peer.state != "connected")
      out["peers"].push_back({{"id", peer.id}, {"state", peer.state}, {"rtt_ms", peer.rtt_ms.value_or(0)}});
  if (const auto* observed = seen_by_peer(view, node.id)) {
    out["cpu"] = observed->cpu.value_or(0);
    out["memory_mib"] = observed->memory_mib.value_or(0);
  }
  return out;
}

}  // namespace

json cluster_report_json(const control_options& local, const node_hosts& hosts, const peer_list& peers,
                         json reports) {
  const auto& facts = *local.facts;
  const auto group = local.board->latest();
  const auto directory = directory_for_commands(local);
  auto view = view_of(hosts, group.get(), reports);
  for (auto& node : view.nodes) {
    const auto number = cluster::number_of(node.id);
    node.listen = hosts.at(number);
    if (number > facts.launched_nodes)
      node.started_by = facts.admin.empty() ? cluster::node_starter::options : cluster::node_starter::joining;
  }
  const auto health = judge(view);
  auto nodes = json::array(), names = json::array();
  for (const auto& node : view.nodes) {
    nodes.push_back(node_entry_json(view, node, hosts.at(cluster::number_of(node.id)), peers,
                                    std::move(reports[node.id])));
    reports.erase(node.id);
  }
  if (group)
    for (const auto& [name, entry] : group->names().all())
      names.push_back({{"name", name}, {"owner", cluster::name_of_node(entry.owner.node)}});
  reports.update({{"ok", true},
                  {"cluster", facts.cluster},
                  {"by", facts.id},
                  {"has_commands", facts.launched_nodes > 0 || !facts.admin.empty()},
                  {"is_supervised", facts.is_supervised},
                  {"program", cluster::program_name()},
                  {"command_suffix", directory.empty() ? "" : " --dir " + cluster::shell_word(directory)},
                  {"verdict", health.word},
                  {"leader", health.leader ? json(*health.leader) : json{}},
                  {"votes", health.votes},
                  {"voters", health.voters},
                  {"quorum", health.quorum},
                  {"attention", attention_json(health, directory)},
                  {"wait_bounds", local.primary->latency_bounds()}});
  reports["nodes"] = std::move(nodes);
  reports["names"] = std::move(names);
  if (const auto partitions = cluster::partitions_in(view); partitions.count > 0)
    reports["partitions"] = partitions;
  if (const auto storage = cluster::storage_in(view); !storage.empty()) reports["storage"] = storage;
  if (auto backups = cluster::backups_in(view); !backups.is_null()) reports["backups"] = std::move(backups);
  return reports;
}

std::uint32_t executing_node(dashboard_route route, const std::string& node, const node_hosts& hosts,
                             const json& reports) {
  const auto view = view_of(hosts, nullptr, reports);
  if (route == dashboard_route::leader) return cluster::number_of(cluster::leader_to_hand_over(view, node));
  cluster::require_quorum_without(view, node);
  return cluster::number_of(node);
}

}  // namespace bulwark::node
