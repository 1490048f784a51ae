// SPDX-License-Identifier: BSD-3-Clause
// These members of test_cluster do what an operator would do.
#include <algorithm>

#include "bulwark/actors/error_names.hpp"
#include "bulwark/consensus/messages.hpp"
#include "bulwark/testkit/test_cluster.hpp"
#include "cluster_state.hpp"

namespace bulwark::testkit {

namespace {

/// Asks the leader for a change of the Paxos group, and returns why it is not in force, if it is not.
std::string try_group_change(test_cluster& cluster, detail::cluster_state& state, consensus::change_kind kind,
                             std::uint32_t node) {
  using consensus::change_outcome;
  const auto replica = state.running_process(cluster.leader()).branches().replica();
  const auto result = cluster.try_call<consensus::group_change_result>(
      replica, consensus::change_group{static_cast<std::uint8_t>(kind), node, 0, {}});
  if (!result) return error_sentence(result.error());
  const change_outcome outcome{result->outcome};
  if (outcome == change_outcome::leads) caf::anon_send(replica, consensus::transfer_leadership{});
  const bool is_gone = kind == consensus::change_kind::remove && outcome == change_outcome::no_such_node;
  if (outcome == change_outcome::changed || outcome == change_outcome::already_so || is_gone) return {};
  return to_string(outcome);
}

std::string try_member_removal(test_cluster& cluster, detail::cluster_state& state, std::uint32_t node) {
  const auto speaker = state.running_process(cluster.leader()).branches().speaker();
  cluster.try_call<group_answer>(speaker, group_order{members::command{members::remove{node}}});
  const auto group = cluster.group();
  if (!group) return "no node knows the members";
  const auto* entry = group->nodes().find(node);
  return entry && entry->state != member_state::removed ? "it is still a member" : "";
}

void announce_nodes(detail::cluster_state& state) {
  for (auto* process : state.running_processes()) process->set_nodes(state.node_ids());
}

}  // namespace

void test_cluster::enable_partitions(std::uint32_t count, std::uint32_t copies) {
  const auto origin = node(leader());
  origin.await(state_->running_process(origin.id()).partitions().enable({count, copies}));
  state_->environment.recorder.note("the cluster gets " + std::to_string(count) + " partitions");
}

void test_cluster::finalize_upgrade() {
  const auto origin = node(leader());
  origin.await(state_->running_process(origin.id()).branches().finalize_upgrade());
  state_->environment.recorder.note("the upgrade is finalized");
  advance(std::chrono::seconds{3});  // The replicated states agree on their new layouts.
}

std::uint32_t test_cluster::add_node() {
  const auto voters = nodes();
  const auto id = state_->add_machine(state_->node(voters.back()).release, voters).id;
  state_->environment.recorder.note(detail::node_name(id) + " is added");
  state_->node(id).is_joining = true;
  announce_nodes(*state_);
  state_->start_process(id);
  for (const auto kind : {consensus::change_kind::add, consensus::change_kind::promote})
    state_->wait_until("the admission of " + detail::node_name(id),
                       [&] { return try_group_change(*this, *state_, kind, id); });
  state_->node(id).is_joining = false;
  wait_until_stable();
  return id;
}

void test_cluster::retire(std::uint32_t node) {
  if (nodes() == node_list{node}) throw test_cluster_error{"the last node cannot be retired"};
  const auto goal = "the retirement of " + detail::node_name(state_->node(node).id);
  state_->environment.retiring_nodes.insert(node);
  state_->wait_until(goal, [&] {
    for (const auto* process : state_->running_processes())
      if (process->is_live() && std::ranges::count(process->partitions().needed_nodes(), node) > 0)
        return "its partitions have not moved to other nodes";
    return "";
  });
  const auto remove_vote = [&] {
    return try_group_change(*this, *state_, consensus::change_kind::remove, node);
  };
  // A node can drain only while it is in the group, but the others may need its vote to remove it.
  const auto others_running =
      state_->running_processes().size() - std::size_t{state_->node(node).is_running()};
  if (2 * others_running > nodes().size()) drain(node);
  state_->wait_until(goal, remove_vote);
  state_->end_process(node);
  state_->node(node).is_retired = true;
  state_->environment.recorder.note(detail::node_name(node) + " is retired");
  state_->wait_until(goal, [&] { return try_member_removal(*this, *state_, node); });
  announce_nodes(*state_);
  wait_until_stable();
}

void test_cluster::upgrade(std::uint32_t node, const application& app, const std::string& release) {
  drain(node);
  state_->node(node).release = {with_parts_taken_in(app), release};
  state_->environment.recorder.note(detail::node_name(node) + " gets another release of the application");
  restart(node);
}

void test_cluster::rolling_upgrade(const application& app, const std::string& release) {
  for (const auto id : nodes()) {
    upgrade(id, app, release);
    wait_until_stable();
  }
  state_->wait_until("the agreement on the new schemas", [this] {
    for (const auto id : nodes())
      for (const auto& warning : node(id).warnings())
        if (warning.about.starts_with("newer-program") || warning.bars != warning_bar::nothing)
          return warning.text;
    return std::string{};
  });
}

}  // namespace bulwark::testkit
