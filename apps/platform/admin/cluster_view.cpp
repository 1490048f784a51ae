// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/cluster/cluster_view.hpp"

#include <algorithm>
#include <utility>

#include "admin/partition_view.hpp"
#include "bulwark/cluster/control_client.hpp"
#include "bulwark/cluster/table.hpp"
#include "bulwark/supervision/core/vitals.hpp"
#include "cluster_contact.hpp"
#include "json_fields.hpp"
#include "status_fields.hpp"
#include "view_json.hpp"
#include "warnings_in.hpp"

namespace bulwark::cluster {

using json = nlohmann::json;

namespace {

void add_launcher_fields(node_view& node, const json& told) {
  node.pid = field<std::int64_t>(told, "pid");
  node.state = field<std::string>(told, "state").value_or(node.state);
  node.restarts = field<std::uint64_t>(told, "restarts").value_or(0);
  node.uptime_s = field<double>(told, "uptime_s");
  node.reason = field<std::string>(told, "reason").value_or("");
  // cluster.json may reserve a Redis port that an application without the store does not open.
  if (const auto resp = field<std::string>(told, "resp"); resp && resp->empty()) node.resp.clear();
}

std::map<std::string, double> load_in(const json& peer) {
  std::map<std::string, double> load;
  for (const auto& one : vital_fields)
    if (const auto told = field<double>(peer, one.json_name)) load.emplace(one.json_name, *told);
  return load;
}

void add_peers(node_view& node, const json& told) {
  const auto peers = told.find("peers");
  if (peers == told.end() || !peers->is_array()) return;
  for (const auto& peer : *peers)
    node.peers.push_back(
        {field<std::string>(peer, "id").value_or("?"), field<std::string>(peer, "state").value_or("?"),
         field<double>(peer, "rtt_ms"), field<double>(peer, "silent_ms"),
         field<double>(peer, "anomaly").value_or(0), field<std::string>(peer, "anomaly_of").value_or(""),
         field<std::string>(peer, "status"), field<double>(peer, "lag_ms"), field<double>(peer, "cpu"),
         field<double>(peer, "memory_mib"), field<std::uint64_t>(peer, "queue"),
         field<double>(peer, "mailbox_age_ms"), load_in(peer)});
}

std::vector<std::string> names_in(const json& told, const char* list) {
  std::vector<std::string> names;
  if (const auto found = told.find(list); found != told.end() && found->is_array())
    for (const auto& one : *found)
      if (one.is_string()) names.push_back(one.get<std::string>());
  return names;
}

/// Copies a status field to its member of node_view, if it has one.
struct member_reader {
  node_view& node;
  const json& parent;
  const char* name;

  void operator()(std::monostate) const {}
  void operator()(std::vector<std::string> node_view::*member) const {
    node.*member = names_in(parent, name);
  }
  template <class T>
  void operator()(std::optional<T> node_view::*member) const {
    node.*member = field<T>(parent, name);
  }
};

void add_node_fields(node_view& node, const json& told, bool launched) {
  if (!field<bool>(told, "ok").value_or(false)) return;
  node.answered = true;
  for (const auto& listed : status_fields)
    std::visit(member_reader{node, listed.parent_in(told), listed.json_name}, listed.member);
  if (node.resp.empty()) node.resp = field<std::string>(told, "resp").value_or("");
  if (!node.pid) node.pid = field<std::int64_t>(told, "pid");
  if (!node.uptime_s) node.uptime_s = field<double>(told, "uptime_s");
  // Only the launcher can know that a process is paused or ended; how far it got, the node knows best.
  const auto state = field<std::string>(told, "state");
  if (state && (!launched || node.state == "up" || node.state == "starting")) node.state = *state;
  add_peers(node, told);
  node.warnings = warnings_in(told);
}

/// Whom the group has taken off its list of members, by the answer that knows its latest view.
std::vector<std::string> removed_by(const std::vector<std::string>& node_answers) {
  std::vector<std::string> removed;
  std::uint64_t latest = 0;
  for (const auto& answer : node_answers) {
    const auto told = parse_object(answer);
    const auto view = field<std::uint64_t>(told, "view").value_or(0);
    if (view <= latest) continue;
    latest = view;
    removed = names_in(told, "removed");
  }
  return removed;
}

const json* find_node(const json& list, const std::string& id) {
  if (!list.is_array()) return nullptr;
  const auto found = std::find_if(list.begin(), list.end(),
                                  [&](const json& n) { return field<std::string>(n, "id") == id; });
  return found == list.end() ? nullptr : &*found;
}

bool is_heard_by_a_peer(const cluster_view& view, const std::string& id) {
  const auto is_heard = [&](const peer_view& peer) { return peer.id == id && peer.is_well(); };
  return std::ranges::any_of(
      view.nodes, [&](const node_view& observer) { return std::ranges::any_of(observer.peers, is_heard); });
}

tint tint_of(const std::string& state) {
  if (state == "up") return tint::good;
  if (state == "removed") return tint::dim;
  return state == "down" ? tint::bad : tint::warn;
}

/// Returns the fields that have a column in `ps`, from left to right.
std::vector<status_field> ps_fields() {
  std::vector<status_field> fields;
  for (const auto& listed : status_fields)
    if (listed.column.title) fields.push_back(listed);
  std::ranges::sort(fields, {}, [](const status_field& listed) { return listed.column.position; });
  return fields;
}

/// `row` is the result of node_json().
table::cell ps_cell(const status_field& listed, const nlohmann::ordered_json& row) {
  const auto key = listed.ps_key();
  const auto& value = row.at(key);
  if (value.is_null()) return {"-"};
  if (value.is_number() && listed.column.format == column_format::duration)
    return {spoken_time(value.get<double>())};
  const auto text = value.is_string() ? value.get<std::string>() : compact(value);
  if (key == "state") return {text, tint_of(text)};
  return {text, key == "role" && text == "leader" ? tint::good : tint::none};
}

}  // namespace

node_view node_as_told(std::string id, const json& status) {
  node_view node;
  node.id = std::move(id);
  add_node_fields(node, status, false);
  if (node.answered) node.status_line = compact(status);
  return node;
}

bool cluster_view::any_answer() const {
  return launched || std::any_of(nodes.begin(), nodes.end(), [](const node_view& n) { return n.answered; });
}

std::string cluster_view::leader() const {
  for (const auto& node : nodes)
    if (node.answered && node.role == "leader") return node.id;
  return {};
}

cluster_view merge(const cluster_directory& directory, const cluster_config& config,
                   std::string_view launcher_answer, const std::vector<std::string>& node_answers) {
  const auto launcher = parse_object(launcher_answer);
  cluster_view view;
  view.directory = directory.root().string();
  view.cluster = config.cluster;
  view.launched = field<bool>(launcher, "ok").value_or(false);
  view.has_launcher = has_launcher(directory);
  view.launcher_pid = field<std::int64_t>(launcher, "pid");
  const auto listed = launcher.value("nodes", json::array());
  for (std::size_t i = 0; i < config.nodes.size(); ++i) {
    const auto& entry = config.nodes[i];
    node_view node;
    node.id = entry.id;
    node.listen = entry.listen;
    node.resp = entry.resp;
    const bool is_near = is_here(directory, entry.id);
    if (is_near) node.data = directory.node_data(entry.id).string();
    if (!is_near) node.started_by = node_starter::joining;
    if (const auto* told = find_node(listed, entry.id)) add_launcher_fields(node, *told);
    if (i < node_answers.size()) {
      add_node_fields(node, parse_object(node_answers[i]), view.launched && is_near);
      node.status_line = node_answers[i];
    }
    view.nodes.push_back(std::move(node));
  }
  const auto removed = removed_by(node_answers);
  for (auto& node : view.nodes)
    if (node.state == "down" && !node.answered && std::ranges::count(removed, node.id) > 0)
      node.state = "removed";
  return view;
}

cluster_view observe(const cluster_directory& directory, std::chrono::milliseconds timeout) {
  const auto config = require_config(directory);
  std::vector<control_question> questions;
  if (has_launcher(directory)) questions.push_back({directory.root(), R"({"do":"ps"})"});
  for (const auto& node : config.nodes)
    questions.push_back(to_node(directory, node.id, R"({"do":"status"})"));
  auto answers = ask_all(questions, timeout);
  if (!has_launcher(directory)) answers.insert(answers.begin(), {{}, {}, answers.front().error});

  std::vector<std::string> lines;
  for (const auto& answer : answers) lines.push_back(answer.line);
  auto view = merge(directory, config, lines.front(), {lines.begin() + 1, lines.end()});
  // This machine may fail to reach a node that its peers hear, as during a DNS outage.
  for (std::size_t index = 0; index < view.nodes.size(); ++index) {
    auto& node = view.nodes[index];
    if (node.started_by == node_starter::launcher || node.state != "down" ||
        !is_heard_by_a_peer(view, node.id))
      continue;
    node.state = "up";
    node.may_vote_unasked = true;
    node.reason = answers.at(index + 1).error;
  }
  if (!view.launched)
    view.launcher_error =
        answers.front().error.empty() ? "its answer was not understood" : answers.front().error;
  return view;
}

std::string ps_table(const cluster_view& view, bool colour) {
  using align = table::align;
  auto fields = ps_fields();
  std::erase_if(fields, [&](const status_field& listed) {
    const auto lacks_value = [&](const node_view& node) {
      return node_json(node).at(listed.ps_key()).is_null();
    };
    return listed.column.is_optional && std::ranges::all_of(view.nodes, lacks_value);
  });
  std::vector<table::column> columns;
  for (const auto& listed : fields)
    columns.push_back(
        {listed.column.title, listed.column.format == column_format::text ? align::left : align::right});
  const bool is_spread =
      std::ranges::any_of(view.nodes, [](const node_view& n) { return n.data.empty() && !n.listen.empty(); });
  const auto partitions = partitions_in(view);
  if (partitions.count > 0)
    columns.insert(columns.end(), {{"PARTITIONS", align::right}, {"LEADS", align::right}});
  if (is_spread) columns.push_back({"ADDRESS"});
  table out(std::move(columns));
  for (const auto& n : view.nodes) {
    auto row = node_json(n);
    if (n.answered && n.resp.empty()) row["resp"] = nullptr;  // The node runs without the store.
    std::vector<table::cell> cells;
    for (const auto& listed : fields) cells.push_back(ps_cell(listed, row));
    if (const auto [stored, led] = replicas_and_leaders(partitions, n.id); partitions.count > 0)
      cells.insert(cells.end(), {{std::to_string(stored)}, {std::to_string(led)}});
    if (is_spread) cells.push_back({n.listen});
    out.add(std::move(cells));
  }
  std::string text = out.render(colour);
  for (const auto& n : view.nodes)
    if ((n.state == "down" || n.state == "starting") && !n.reason.empty())
      text += tinted(n.id + ": " + n.reason, tint::bad, colour) + "\n";
  return text;
}

nlohmann::ordered_json node_json(const node_view& n) {
  nlohmann::ordered_json out;
  out["id"] = n.id;
  out["pid"] = or_null(n.pid);
  out["resp"] = n.resp;
  out["listen"] = n.listen;
  out["data"] = n.data;
  out["state"] = n.state;
  out["role"] = or_null(n.role);
  out["ballot"] = or_null(n.ballot);
  out["chosen"] = or_null(n.chosen);
  out["applied"] = or_null(n.applied);
  out["restarts"] = n.restarts;
  out["uptime_s"] = or_null(n.uptime_s);
  out["leader"] = or_null(n.leader);
  out["reason"] = n.reason.empty() ? nlohmann::ordered_json(nullptr) : nlohmann::ordered_json(n.reason);
  // Any other column is taken directly from the node's response.
  for (const auto& listed : ps_fields()) {
    if (out.contains(listed.ps_key())) continue;
    const auto status = parse_object(n.status_line);
    out[listed.ps_key()] = field_or_null(listed.parent_in(status), listed.json_name);
  }
  return out;
}

std::string ps_json(const cluster_view& view) {
  auto list = nlohmann::ordered_json::array();
  const auto partitions = partitions_in(view);
  const auto fields = ps_fields();
  for (const auto& node : view.nodes) {
    list.push_back(node_json(node));
    for (const auto& listed : fields)
      if (listed.column.is_optional && list.back().at(listed.ps_key()).is_null())
        list.back().erase(listed.ps_key());
    const auto [stored, led] = replicas_and_leaders(partitions, node.id);
    if (partitions.count > 0) list.back().update({{"partitions", stored}, {"leads", led}});
  }
  return pretty(list);
}

}  // namespace bulwark::cluster
