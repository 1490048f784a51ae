// SPDX-License-Identifier: BSD-3-Clause
#include "cluster_report.hpp"

#include <algorithm>

#include "admin/json_fields.hpp"
#include "admin/node_file.hpp"
#include "admin/view_json.hpp"
#include "bulwark/actors/link.hpp"
#include "bulwark/cluster/health.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "bulwark/cluster/rebuild_plan.hpp"
#include "bulwark/kv/traffic_meter.hpp"

namespace bulwark::node {

namespace {

using cluster::field;
using nlohmann::json;

/// Null if there is none.
const json& part_of(const json& whole, const std::string& name) {
  static const json none;
  const auto found = whole.find(name);
  return found == whole.end() ? none : *found;
}

/// Of some node that watches it and holds it for up; null if there is none.
const cluster::peer_view* heard_of(const cluster::cluster_view& view, const std::string& id) {
  for (const auto& observer : view.nodes)
    for (const auto& peer : observer.peers)
      if (peer.id == id && peer.state == "up") return &peer;
  return nullptr;
}

cluster::cluster_view view_of(const node_hosts& hosts, const membership_group* group, const json& glances) {
  cluster::cluster_view view;
  view.has_launcher = false;
  view.launched = true;  // whoever judges here runs
  for (const auto& [number, host] : hosts) {
    const auto id = cluster::name_of_node(number);
    auto& node = view.nodes.emplace_back(cluster::node_as_told(id, part_of(part_of(glances, id), "status")));
    const auto* member = group ? group->nodes().find(number) : nullptr;
    if (!node.answered && member && member->state == member_state::removed) node.state = "removed";
  }
  for (auto& node : view.nodes) {
    if (node.answered || node.state == "removed") continue;
    const bool runs = !part_of(glances, node.id).is_null() || heard_of(view, node.id);
    node.state = runs ? "up" : "out of reach";
    node.may_vote_unasked = runs;
  }
  return view;
}

json attention_json(const cluster::verdict& judged) {
  auto list = json::array();
  for (const auto& text : judged.problems)
    list.push_back(
        {{"level", "problem"},
         {"text", text},
         {"advice", judged.advice.contains(text) ? cluster::in_own_words(judged.advice.at(text)) : ""}});
  for (const auto& text : judged.notes) list.push_back({{"level", "note"}, {"text", text}, {"advice", ""}});
  return list;
}

/// Where a browser that reaches this node may reach that one. Null: nowhere.
json door_json(const json& status, const std::string& host) try {
  auto at = cluster::parse_address(field<std::string>(status, "monitor").value_or(""));
  if (is_wildcard(at.host)) at.host = host;
  return is_loopback(at.host) && !is_loopback(host) ? json{} : json("http://" + to_string(at));
} catch (const std::invalid_argument&) {
  return nullptr;
}

json node_in_look(const cluster::cluster_view& view, const cluster::node_view& node, const std::string& host,
                  json glance) {
  auto out = glance.is_object() ? std::move(glance) : json::object();
  const auto status = std::move(out["status"]);
  out.erase("status");
  out["id"] = node.id;
  out["state"] = node.state == "up" && !node.answered ? "silent" : node.state;
  out["peers"] = json::array();
  if (!node.answered) return out;
  for (const auto* name : {"role", "chosen", "applied", "uptime_s", "connections"})
    out[name] = part_of(status, name);
  out["door"] = door_json(status, host);
  for (const auto& peer : node.peers)
    if (peer.state != "connected")
      out["peers"].push_back({{"id", peer.id}, {"state", peer.state}, {"rtt_ms", peer.rtt_ms.value_or(0)}});
  if (const auto* heard = heard_of(view, node.id))
    out["cpu"] = heard->cpu.value_or(0), out["memory_mib"] = heard->memory_mib.value_or(0);
  return out;
}

}  // namespace

json look_json(const node_facts& own, const node_hosts& hosts, const membership_group* group, json glances) {
  auto view = view_of(hosts, group, glances);
  for (auto& node : view.nodes) {
    const auto number = cluster::number_of(node.id);
    node.listen = hosts.at(number);
    if (number > own.launched_nodes)
      node.started_by = own.admin.empty() ? cluster::node_starter::options : cluster::node_starter::joining;
  }
  const auto judged = judge(view);
  auto nodes = json::array(), names = json::array();
  for (const auto& node : view.nodes) {
    nodes.push_back(
        node_in_look(view, node, hosts.at(cluster::number_of(node.id)), std::move(glances[node.id])));
    glances.erase(node.id);
  }
  if (group)
    for (const auto& [name, entry] : group->names().all())
      names.push_back({{"name", name}, {"owner", cluster::name_of_node(entry.owner.node)}});
  glances.update({{"ok", true},
                  {"cluster", own.cluster},
                  {"by", own.id},
                  {"has_commands", own.launched_nodes > 0 || !own.admin.empty()},
                  {"is_supervised", own.is_supervised},
                  {"program", cluster::program_name()},
                  {"verdict", judged.word},
                  {"leader", judged.leader ? json(*judged.leader) : json{}},
                  {"votes", judged.votes},
                  {"voters", judged.voters},
                  {"quorum", judged.quorum},
                  {"attention", attention_json(judged)},
                  {"wait_bounds", kv::wait_counts::bounds}});
  glances["nodes"] = std::move(nodes);
  glances["names"] = std::move(names);
  return glances;
}

std::uint32_t carrier_of(const std::string& verb, const std::string& node, const node_hosts& hosts,
                         const json& glances) {
  const auto view = view_of(hosts, nullptr, glances);
  if (verb == "drain") cluster::require_quorum_without(view, node);
  return cluster::number_of(verb == "drain" ? node : cluster::leader_to_hand_over(view, node));
}

}  // namespace bulwark::node
