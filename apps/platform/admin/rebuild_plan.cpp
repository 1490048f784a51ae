// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/cluster/rebuild_plan.hpp"

#include <algorithm>

#include "admin/partition_view.hpp"
#include "bulwark/cluster/failure.hpp"
#include "json_fields.hpp"

namespace bulwark::cluster {

namespace {

bool is_a_part(const std::string& was) { return was == "voter" || was == "learner" || was == "outside"; }

}  // namespace

std::string to_json_text(const rebuild_note& note) {
  return pretty({{"was", note.was}, {"set_aside", note.set_aside}, {"ended", note.ended}});
}

rebuild_note parse_rebuild_note(std::string_view text) {
  const auto note = parse_object(text);
  const auto was = field<std::string>(note, "was").value_or("");
  const auto folder = field<std::string>(note, "set_aside").value_or("");
  const auto ended = field<bool>(note, "ended");
  if (!is_a_part(was) || folder.empty() || folder.find('/') != std::string::npos || !ended)
    throw failure(
        exit_code::unhealthy,
        "the progress file of an earlier rebuild is damaged; expected was (voter, learner or outside), "
        "set_aside (the name of a folder) and ended",
        "remove it once `bulwark member list` shows the node as it should be");
  return {was, folder, *ended};
}

rebuild_note rebuild_to_do(const rebuild_situation& now) {
  const bool was_cut_off = now.earlier && !now.earlier->ended;
  if (was_cut_off && !(now.damaged && now.earlier_is_set_aside)) return *now.earlier;
  if (!now.damaged && !now.forced)
    throw failure(exit_code::unhealthy, "the log of " + now.node + " is not damaged",
                  "see `bulwark log inspect " + now.node + "`; --force rebuilds the node anyway");
  const std::string is = now.group.votes(now.node)    ? "voter"
                         : now.group.learns(now.node) ? "learner"
                                                      : "outside";
  return {was_cut_off ? now.earlier->was : is, now.folder, false};
}

namespace {

/// A replica with damaged keys votes, so a quorum does not prove that another copy exists.
void require_intact_others(const cluster_view& view, const std::string& node) {
  for (const auto& other : view.nodes)
    for (const auto& warning : other.warnings)
      if (other.id != node && warning.about.starts_with("damaged-rows"))
        throw failure(exit_code::no_quorum,
                      "the keys of " + other.id + " are damaged, and their repair may need those of " + node,
                      "wait until `bulwark status` no longer shows the damage");
}

/// Throws unless so many voters besides the node are up.
void require_others(const cluster_view& view, const voting_view& group, const std::string& node,
                    std::size_t needed) {
  std::string up;
  std::size_t count = 0;
  for (const auto& one : view.nodes) {
    if (one.id == node || !group.votes(one.id) || !one.answered || one.state != "up") continue;
    up += (count++ == 0 ? "" : " ") + one.id;
  }
  if (count >= needed) return;
  throw failure(exit_code::no_quorum,
                "without " + node + ", " + std::to_string(needed) + " of the other voters must be up, and " +
                    (count == 0 ? "none is" : std::to_string(count) + " is: " + up),
                "bring another one back first; see `bulwark member list`");
}

}  // namespace

void require_quorum_of_others(const cluster_view& view, const std::string& node) {
  require_intact_others(view, node);
  require_partitions_without(view, node);
  const auto group = voting_in(view);
  if (!group.votes(node)) return;
  const auto others = group.voters.size() - 1;
  if (group.voters.size() == 1)
    throw failure(exit_code::unhealthy,
                  node + " is the only voter, so no other node is sure to have all its data",
                  "start a new cluster from a snapshot: `bulwark up --restore FILE`");
  const bool by_majority = group.accept_votes == group.prepare_votes;
  const auto accept = by_majority ? others / 2 + 1 : group.accept_votes;
  const auto prepare = others + 1 - std::min(accept, others);
  require_others(view, group, node, std::max(accept, prepare));
}

void require_quorum_without(const cluster_view& view, const std::string& node) {
  const auto group = voting_in(view);
  if (group.votes(node)) require_others(view, group, node, std::max(group.accept_votes, group.prepare_votes));
  require_partitions_without(view, node);
}

}  // namespace bulwark::cluster
