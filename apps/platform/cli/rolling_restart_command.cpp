// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <chrono>
#include <iostream>
#include <set>
#include <string>
#include <thread>

#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
#include "admin/partition_view.hpp"
#include "bulwark/cluster/cluster_view.hpp"
#include "bulwark/cluster/commands.hpp"
#include "bulwark/cluster/control_client.hpp"
#include "bulwark/cluster/rebuild_plan.hpp"
#include "command_registry.hpp"

namespace bulwark::cluster {

using nlohmann::ordered_json;
using namespace std::chrono_literals;
using clock = std::chrono::steady_clock;

namespace {

/// How often to look while waiting.
constexpr auto look_again = 50ms;
/// A wait that is longer is told.
constexpr auto silent_wait = 2s;
/// A node that was restarted may take so long to agree with the others on its state.
constexpr auto recovery_time = 20s;

const node_view* find(const cluster_view& view, const std::string& id) {
  const auto found =
      std::find_if(view.nodes.begin(), view.nodes.end(), [&](const auto& node) { return node.id == id; });
  return found == view.nodes.end() ? nullptr : &*found;
}

/// The node that all follow and that leads by its own word; empty if it is not so.
std::string leader_of_all(const cluster_view& view) {
  const auto& first = view.nodes.front().leader;
  for (const auto& node : view.nodes)
    if (!node.leader || node.leader != first) return {};
  const auto* leads = first ? find(view, *first) : nullptr;
  return leads && leads->role == "leader" ? *first : std::string{};
}

/// Why no node may be stopped now; empty if one may.
std::string trouble_in(const cluster_view& view) {
  for (const auto& node : view.nodes) {
    if (node.state != "up") return node.id + " is " + node.state;
    if (!node.answered || !node.applied || !node.chosen) return node.id + " does not answer";
  }
  const auto leader = leader_of_all(view);
  return leader.empty() ? "the nodes do not agree on a leader" : find_degraded_partition(partitions_in(view));
}

/// What keeps a node from being well by its own word; empty if nothing does. `most_are_restarted`: if not, a
/// program that is older than the state may be put up with, as the others are about to run it, too.
std::string problem_of(const node_view& node, bool most_are_restarted) {
  for (const auto& warning : node.warnings) {
    const bool will_pass = warning.about.starts_with("older-program") && !most_are_restarted;
    // An archive that fails says nothing about the node, and a restart may be what repairs it.
    if (warning.is_problem && !will_pass && warning.about != "backups") return warning.text;
  }
  return {};
}

/// Restarts one node after the other, each only while all others are up and know what is chosen.
class rolling_restart {
 public:
  rolling_restart(const common_options& common, std::chrono::seconds patience)
      : common_{common}, directory_{resolve_cluster(common)}, patience_{patience} {}

  void run() {
    const auto nodes = require_config(directory_).nodes.size();
    if (nodes < 3)
      throw failure(exit_code::usage,
                    "a cluster of " + std::to_string(nodes) + " cannot serve without one of its nodes",
                    has_launcher(directory_) ? "`bulwark restart NODE` restarts one, with a pause"
                                             : "restart each node on its machine; requests fail meanwhile");
    for (const auto& node : await_whole().nodes)
      if (!is_here(directory_, node.id) &&
          !directory_.contact()->require(node.id, {{"do", "status"}}).value("supervised", false))
        give_up("nothing would start " + node.id + " again",
                "run it under a process supervisor, and pass --supervised");
    const auto began = clock::now();
    for (auto view = await_whole(); done_.size() < view.nodes.size(); view = await_whole()) {
      for (const auto& node : view.nodes)  // all of them: half of this is worth nothing
        if (!done_.contains(node.id)) require_quorum_without(view, node.id);
      const auto id = next_of(view);
      const auto begun = clock::now();
      restart(id);
      done_.insert(id);
      await_caught_up(id);
      await_well(view.nodes.size());
      say(id, begun, view.nodes.size());
    }
    conclude(began);
  }

 private:
  using moment = clock::time_point;

  /// Followers first: each transfer of leadership is a moment in which requests wait.
  [[nodiscard]] std::string next_of(const cluster_view& view) const {
    const auto leader = leader_of_all(view);
    for (const auto& node : view.nodes)
      if (node.id != leader && !done_.contains(node.id)) return node.id;
    return leader;
  }

  /// Without those that were removed: nobody expects them back.
  cluster_view await_whole() {
    auto tell_at = clock::now() + silent_wait;
    for (const auto until = clock::now() + patience_;; std::this_thread::sleep_for(look_again)) {
      auto view = observe(directory_, common_.timeout);
      std::erase_if(view.nodes, [](const auto& node) { return node.state == "removed"; });
      const auto trouble = trouble_in(view);
      if (trouble.empty()) return view;
      if (view.has_launcher && !view.launched)
        throw failure(exit_code::unreachable, "the launcher does not answer: " + view.launcher_error,
                      "`bulwark up` starts the cluster");
      if (clock::now() >= until) give_up(trouble);
      if (common_.json || clock::now() < tell_at) continue;
      std::cout << "waiting up to " << patience_.count() << " s: " << trouble << std::endl;
      tell_at = moment::max();
    }
  }

  /// It has applied what the group had chosen when it came back.
  void await_caught_up(const std::string& id) {
    std::uint64_t goal = 0;
    for (const auto& node : await_whole().nodes) goal = std::max(goal, node.chosen.value_or(0));
    for (const auto until = clock::now() + patience_;; std::this_thread::sleep_for(look_again)) {
      const auto view = observe(directory_, common_.timeout);
      const auto* node = find(view, id);
      if (node && node->applied && *node->applied >= goal) return;
      if (clock::now() >= until) give_up(id + " has not caught up");
    }
  }

  /// Those that were restarted so far are well, which may take them a moment.
  void await_well(std::size_t nodes) const {
    const bool are_most = 2 * done_.size() > nodes;
    for (const auto until = clock::now() + std::min<clock::duration>(patience_, recovery_time);;
         std::this_thread::sleep_for(look_again)) {
      const auto view = observe(directory_, common_.timeout);
      std::string unwell, why;
      for (const auto& node : view.nodes)
        if (done_.contains(node.id) && why.empty()) unwell = node.id, why = problem_of(node, are_most);
      if (why.empty()) return;
      if (clock::now() >= until)
        give_up(unwell + " is unhealthy after its restart: " + why,
                "to roll back, reinstall the previous executable and restart these nodes with "
                "`bulwark restart NODE`");
    }
  }

  void restart(const std::string& id) const {
    if (!is_here(directory_, id)) try {
        return end_node(*directory_.contact(), id, true, patience_);
      } catch (const failure& problem) {
        give_up(problem.what());
      }
    const ordered_json request{{"do", "restart"}, {"node", id}};
    const auto answer = ask({directory_.root(), compact(request)},
                            std::max<std::chrono::milliseconds>(common_.timeout, patience_));
    const auto told = parse_object(answer.line);
    if (answer.ok() && field<bool>(told, "ok").value_or(false)) return;
    give_up(answer.ok() ? field<std::string>(told, "error").value_or(id + " was not restarted")
                        : answer.error);
  }

  [[noreturn]] void give_up(
      const std::string& why,
      const std::string& way_out = "see `bulwark status`, and try again once the cluster is healthy") const {
    std::string restarted;
    for (const auto& id : done_) restarted += " " + id;
    throw failure(
        exit_code::unhealthy, why + ", so no further node is restarted",
        (restarted.empty() ? "none was restarted" : "restarted so far:" + restarted) + "; " + way_out);
  }

  void say(const std::string& id, moment begun, std::size_t nodes) const {
    if (common_.json) return;
    const std::chrono::duration<double> took = clock::now() - begun;
    char seconds[32];
    std::snprintf(seconds, sizeof seconds, "%.1f", took.count());
    std::cout << id << " restarted and caught up in " << seconds << " s (" << done_.size() << " of " << nodes
              << ")" << std::endl;
  }

  void conclude(moment began) const {
    if (!common_.json) return;
    const std::chrono::duration<double> took = clock::now() - began;
    std::cout << compact({{"ok", true}, {"restarted", done_}, {"took_s", took.count()}}) << std::endl;
  }

  const common_options& common_;
  const cluster_directory directory_;
  const std::chrono::seconds patience_;
  std::set<std::string> done_;
};

}  // namespace

exit_code run_rolling_restart(const common_options& common, std::chrono::seconds patience) {
  rolling_restart{common, patience}.run();
  return exit_code::ok;
}

void declare_rolling_restart_command(command_registry& commands) {
  struct arguments {
    std::chrono::seconds wait = default_wait;
  };
  auto& args = commands.make_arguments<arguments>();
  auto& command =
      commands.add({help_topic::maintain, 20}, "rolling-restart",
                   "Restart all nodes one at a time while the cluster stays available",
                   [&](const common_options& common) { return run_rolling_restart(common, args.wait); });
  set_details(command,
              "Needs at least three nodes. Restarts the leader last, and stops if a node does not recover.");
  add_wait_option(command, args.wait, "Seconds to wait for each node to restart and catch up");
}

}  // namespace bulwark::cluster
