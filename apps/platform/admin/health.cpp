// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/cluster/health.hpp"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <map>

#include "admin/backup_view.hpp"
#include "admin/partition_view.hpp"
#include "admin/storage_view.hpp"
#include "advice.hpp"
#include "bulwark/cluster/member_plan.hpp"
#include "bulwark/cluster/own_command.hpp"
#include "bulwark/cluster/table.hpp"
#include "bulwark/supervision/core/vitals.hpp"
#include "json_fields.hpp"
#include "view_json.hpp"

namespace bulwark::cluster {

namespace {

bool votes(const node_view& node) { return node.answered && node.state != "down" && node.state != "paused"; }

bool has_hung_disk(const node_view& node) {
  return std::ranges::count(node.warnings, "hung-disk", &warning_view::about) > 0;
}

/// The leader that most of the nodes that answered name; empty if none names any.
std::optional<std::string> agreed_leader(const cluster_view& view) {
  std::map<std::string, int> named;
  for (const auto& node : view.nodes)
    if (votes(node) && node.leader) ++named[*node.leader];
  const auto most = std::max_element(named.begin(), named.end(),
                                     [](const auto& a, const auto& b) { return a.second < b.second; });
  return most == named.end() ? std::nullopt : std::optional(most->first);
}

void note_problem(verdict& result, const std::string& text, std::string advice) {
  result.problems.push_back(text);
  result.advice[text] = std::move(advice);
}

constexpr const char* advice_on_elections =
    "An election takes under a second. If this lasts, check the network between the nodes.";

void note_nodes(const cluster_view& view, const voting_view& group, bool has_quorum, verdict& result) {
  for (const auto& node : view.nodes) {
    if (node.state == "removed") {
      if (group.votes(node.id)) result.notes.push_back(node.id + " is removed, and still has a vote");
    } else if (node.state != "up") {
      note_problem(result,
                   node.id + " is " + node.state +
                       (node.reason.empty() || node.state == "paused" ? "" : ": " + node.reason),
                   advice_on_node(view, node, has_quorum));
    } else if (!node.answered) {
      const auto cause = node.may_vote_unasked && !node.reason.empty() ? ": " + node.reason : "";
      note_problem(result, node.id + " runs but does not answer" + cause,
                   advice_on_node(view, node, has_quorum));
    }
  }
}

void note_single_voter(const cluster_view& view, const voting_view& group, verdict& result) {
  if (group.voters.size() != 1 || view.nodes.size() < 2) return;
  result.notes.push_back(
      "only " + *group.voters.begin() +
      " votes, so the cluster stops when that node fails; it takes three voters to survive a failure");
}

void note_leaders(const cluster_view& view, verdict& result) {
  for (const auto& node : view.nodes) {
    if (!votes(node)) continue;
    if (!node.leader)
      note_problem(result, node.id + " knows no leader", advice_on_elections);
    else if (node.leader != result.leader)
      note_problem(result, node.id + " follows " + *node.leader + ", not " + *result.leader,
                   advice_on_elections);
  }
}

void note_peers(const cluster_view& view, verdict& result) {
  for (const auto& node : view.nodes) {
    if (!votes(node)) continue;
    for (const auto& peer : node.peers) {
      const auto target = std::find_if(view.nodes.begin(), view.nodes.end(),
                                       [&](const node_view& n) { return n.id == peer.id; });
      // That nobody hears a node that is down goes without saying.
      const bool should_be_heard = target == view.nodes.end() || votes(*target);
      if (should_be_heard && !peer.is_well())
        note_problem(result, node.id + " cannot reach " + peer.id + " (" + peer.state + ")",
                     "Check the network between these two nodes.");
    }
  }
}

void note_laggards(const cluster_view& view, verdict& result) {
  std::uint64_t first = 0;
  for (const auto& node : view.nodes) first = std::max(first, node.chosen.value_or(0));
  for (const auto& node : view.nodes) {
    if (!votes(node) || !node.applied || first <= *node.applied) continue;
    const auto behind = first - *node.applied;
    if (behind > lag_slots_max)
      note_problem(result, node.id + " is " + std::to_string(behind) + " slots behind",
                   "The node catches up automatically. If the gap grows, check its disk and its load.");
  }
}

/// What the nodes say of themselves.
void note_warnings(const cluster_view& view, verdict& result) {
  for (const auto& node : view.nodes)
    for (const auto& one : node.warnings) {
      if (one.about != "upgrade")
        (one.is_problem ? result.problems : result.notes).push_back(node.id + ": " + one.text);
      else if (std::ranges::count(result.notes, one.text) == 0)  // It concerns the whole cluster.
        result.notes.push_back(one.text);
    }
}

/// One observer alone may be the one that is slow.
void note_unusual(const cluster_view& view, verdict& result) {
  for (const auto& node : view.nodes) {
    const peer_view* worst = nullptr;
    std::size_t observers = 0, alarmed = 0;
    for (const auto& observer : view.nodes) {
      for (const auto& peer : observer.peers) {
        if (peer.id != node.id || peer.state != "up") continue;
        ++observers;
        if (peer.anomaly < anomaly_noted) continue;
        ++alarmed;
        if (!worst || peer.anomaly > worst->anomaly) worst = &peer;
      }
    }
    if (!worst || 2 * alarmed < observers) continue;
    char score[16];
    std::snprintf(score, sizeof score, "%.1f", worst->anomaly);
    result.notes.push_back(node.id + " behaves unusually: its " + worst->anomaly_of +
                           " is far above its usual level (score " + score + ")");
  }
}

/// Who hears whom: a row per node that speaks, a column per node it speaks of; the cell is the round trip or
/// the state; dim of whom the node does not watch.
std::string peers_table(const cluster_view& view, bool colour) {
  std::vector<table::column> columns{{"HEARS"}};
  for (const auto& node : view.nodes) columns.push_back({node.id, table::align::right});
  table out(std::move(columns));
  for (const auto& node : view.nodes) {
    std::vector<table::cell> row{{node.id}};
    for (const auto& other : view.nodes) {
      const auto peer = std::find_if(node.peers.begin(), node.peers.end(),
                                     [&](const peer_view& p) { return p.id == other.id; });
      if (peer == node.peers.end()) {
        row.push_back({node.id == other.id ? "·" : "-", tint::dim});
      } else if (peer->state == "up" && peer->rtt_ms) {
        char text[32];
        std::snprintf(text, sizeof text, "%.1fms", *peer->rtt_ms);
        row.push_back({text, tint::good});
      } else {
        const bool is_watched = peer->state != "connected";
        row.push_back({peer->state, !peer->is_well() ? tint::bad : is_watched ? tint::good : tint::dim});
      }
    }
    out.add(std::move(row));
  }
  return out.render(colour);
}

nlohmann::ordered_json peer_json(const peer_view& peer) {
  nlohmann::ordered_json out{{"id", peer.id},
                             {"state", peer.state},
                             {"rtt_ms", or_null(peer.rtt_ms)},
                             {"silent_ms", or_null(peer.silent_ms)},
                             {"anomaly", peer.anomaly},
                             {"anomaly_of", peer.anomaly_of},
                             {"status", or_null(peer.status)}};
  for (const auto& one : vital_fields) {
    auto& value = out[one.json_name];
    const auto told = peer.load.find(one.json_name);
    if (told == peer.load.end()) continue;
    value = told->second;
    if (one.json_divisor == 1) value = std::llround(told->second);
  }
  return out;
}

}  // namespace

verdict judge(const cluster_view& view) {
  verdict result;
  const auto group = voting_in(view);
  const auto has_a_vote = [&](const node_view& n) { return !group.configured || group.votes(n.id); };
  result.voters = static_cast<std::uint32_t>(std::count_if(view.nodes.begin(), view.nodes.end(), has_a_vote));
  result.quorum = result.voters / 2 + 1;
  result.votes =
      static_cast<std::uint32_t>(std::count_if(view.nodes.begin(), view.nodes.end(), [&](const node_view& n) {
        return has_a_vote(n) && votes(n) && !has_hung_disk(n);
      }));
  if (!view.any_answer()) {
    result.code = exit_code::unreachable;
    result.word = "unreachable";
    if (view.has_launcher)
      result.problems.push_back("the cluster is not running: " + view.launcher_error);
    else
      note_problem(result, "no node can be reached: " + view.launcher_error,
                   "Check the network, or " + advice_to_start(false) + '.');
    return result;
  }
  result.leader = agreed_leader(view);
  if (group.configured)
    result.quorum = static_cast<std::uint32_t>(result.leader ? group.accept_votes : group.prepare_votes);
  const bool heard = std::any_of(view.nodes.begin(), view.nodes.end(),
                                 [](const node_view& n) { return votes(n) && n.quorum.value_or(true); });
  const auto writes = [](const node_view& n) { return n.leader && n.quorum.value_or(false); };
  const bool others_vote = std::ranges::any_of(view.nodes, &node_view::may_vote_unasked) &&
                           std::ranges::any_of(view.nodes, writes);
  if (result.votes < result.quorum && !others_vote)
    note_problem(result,
                 "only " + std::to_string(result.votes) + " of " + std::to_string(result.voters) +
                     (result.voters < view.nodes.size() ? " voters" : " nodes") + " are up, " +
                     std::to_string(result.quorum) + " are needed",
                 advice_without_quorum(view));
  else if (!result.leader)
    note_problem(result, "no node knows a leader", advice_on_elections);
  else if (!heard)
    note_problem(result, "no node can reach a quorum", advice_on_elections);
  const bool decides = result.problems.empty();
  if (view.has_launcher && !view.launched)
    result.problems.push_back("the launcher does not answer: " + view.launcher_error);
  note_nodes(view, group, decides, result);
  judge_partitions(view, result);
  note_single_voter(view, group, result);
  note_warnings(view, result);
  note_unusual(view, result);
  if (decides) {
    note_leaders(view, result);
    note_peers(view, result);
    note_laggards(view, result);
  }
  const bool fine = result.problems.empty();
  result.code = !decides ? exit_code::no_quorum : fine ? exit_code::ok : exit_code::unhealthy;
  result.word = !decides ? "no_quorum" : fine ? "healthy" : "unhealthy";
  return result;
}

std::string status_text(const cluster_view& view, const verdict& judged, bool colour) {
  const tint how = judged.code == exit_code::ok          ? tint::good
                   : judged.code == exit_code::unhealthy ? tint::warn
                                                         : tint::bad;
  std::string word = judged.word;
  std::replace(word.begin(), word.end(), '_', ' ');
  const auto group = voting_in(view);
  const auto unasked = std::ranges::count_if(
      view.nodes, [&](const node_view& node) { return node.may_vote_unasked && group.votes(node.id); });
  std::string text = "cluster " + view.cluster + ": " + tinted(word, how, colour) + ", leader " +
                     judged.leader.value_or("none") + ", " + std::to_string(judged.votes + unasked) + " of " +
                     std::to_string(judged.voters) +
                     (judged.voters < view.nodes.size() ? " voters" : " nodes") + " up (" +
                     std::to_string(judged.quorum) + " needed)\n";
  for (const auto& problem : judged.problems) {
    text += "  " + tinted("!", how, colour) + " " + with_commands(problem, view.directory) + "\n";
    // A launcher restarts its nodes by itself.
    if (const auto advice = judged.advice.find(problem); advice != judged.advice.end() && !view.has_launcher)
      text += "    " + with_commands(advice->second, view.directory) + "\n";
  }
  for (const auto& note : judged.notes) text += "  " + tinted("~", tint::warn, colour) + " " + note + "\n";
  return text + "\n" + ps_table(view, colour) + "\n" + peers_table(view, colour) +
         storage_table(view, colour) + backup_summary(backups_in(view));
}

std::string status_json(const cluster_view& view, const verdict& judged) {
  nlohmann::ordered_json out;
  out["verdict"] = judged.word;
  out["exit_code"] = number(judged.code);
  out["cluster"] = view.cluster;
  out["directory"] = view.directory;
  out["launcher_pid"] = or_null(view.launcher_pid);
  out["leader"] = or_null(judged.leader);
  out["votes"] = judged.votes;
  out["voters"] = judged.voters;
  out["quorum"] = judged.quorum;
  out["problems"] = judged.problems;
  out["notes"] = judged.notes;
  out["advice"] = nlohmann::ordered_json::object();
  for (const auto& [problem, advice] : judged.advice)
    out["advice"][problem] = with_commands(advice, view.directory);
  if (const auto partitions = partitions_in(view); partitions.count > 0)
    out["partitions"] = nlohmann::json(partitions);
  if (const auto storage = storage_in(view); !storage.empty()) out["storage"] = nlohmann::json(storage);
  if (const auto backups = backups_in(view); !backups.is_null()) out["backups"] = backups;
  auto& nodes = out["nodes"] = nlohmann::ordered_json::array();
  for (const auto& node : view.nodes) {
    auto entry = node_json(node);
    auto& peers = entry["peers"] = nlohmann::ordered_json::array();
    for (const auto& peer : node.peers) peers.push_back(peer_json(peer));
    nodes.push_back(std::move(entry));
  }
  return pretty(out);
}

}  // namespace bulwark::cluster
