// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <caf/all.hpp>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/actors/system_actor.hpp"
#include "bulwark/consensus/member_board.hpp"
#include "bulwark/consensus/messages.hpp"
#include "bulwark/consensus/voter_keeper_actor.hpp"
#include "bulwark/supervision/core/registry_controller.hpp"
#include "client_tls.hpp"
#include "enrol.hpp"
#include "enrollment_context.hpp"

namespace bulwark::node {
namespace {

struct reconcile_tick {
  bool is_periodic = false;
};

}  // namespace
}  // namespace bulwark::node

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::node::reconcile_tick)

namespace bulwark::node {

namespace {

using enrolment::controller_step;

/// This actor runs in its own thread, because it blocks on the disk and on the replica.
class membership_reconciler final : public system_actor {
 public:
  membership_reconciler(caf::actor_config& config, enrollment_context context)
      : system_actor{config}, context_{std::move(context)}, controller_{registry().options().replace_after} {}

  const char* name() const override { return "bulwark.reconciler"; }

  caf::behavior make_behavior() override {
    registry().on_change([self = address()] {
      if (const auto actor = caf::actor_cast<caf::actor>(self)) caf::anon_send(actor, reconcile_tick{});
    });
    send(this, reconcile_tick{true});
    return {[this](reconcile_tick tick) {
      const auto snapshot = registry().file();
      const auto& file = *snapshot;
      context_.branches->set_peers(registry().peers());
      contain("saving node.json and renewing the certificate", [&] { persist(file); });
      contain("applying the client TLS setting", [&] {
        if (!file.is_retired && context_.primary->listener())
          context_.primary->set_listener(client_tls_.listener_for(file.known, clock().now()));
      });
      if (file.is_retired && !std::exchange(is_stopping_, true)) {
        spdlog::warn("this node is retired from {}, and stops", file.cluster);
        context_.stop(false);
      }
      if (!tick.is_periodic) return;
      registry().correct_address();
      registry().finish_move(clock().now());
      show_retirement(file);
      const bool made_progress =
          !file.is_retired && context_.facts->phase == node_phase::up && reconcile(file);
      delayed_send(this, std::chrono::milliseconds{made_progress ? 5 : 200}, tick);
    }};
  }

 private:
  [[nodiscard]] local_registry& registry() const { return *context_.registry; }

  static void show_retirement(const cluster::node_file& file) {
    const auto own = file.known.nodes.find(file.id);
    const bool is_leaving = own != file.known.nodes.end() && own->second.is == enrolment::standing::leaving;
    if (!is_leaving) return void(process_warnings().clear("retirement"));
    process_warnings().warn(
        {"retirement", warning_level::note,
         "this node is retiring, and waits for other nodes to take its vote and its replicas; "
         "the command `retire --cancel` keeps it"});
  }

  void persist(const cluster::node_file& file) {
    if (file.known != saved_.known || file.is_retired != saved_.is_retired)
      cluster::save_node_file(registry().options().data, file);
    saved_ = file;
    if (file.is_retired) return remove_ca_key(registry().options().data, file);
    if (clock().now() < renews_at_) return;
    renews_at_ = clock().now() + std::chrono::seconds{10};  // The clock may be set at any time.
    renew_certificate(registry().options().data, file);
  }

  template <class Response, class Request>
  std::optional<Response> blocking_request(const caf::actor& receiver, Request message) {
    std::optional<Response> result;
    caf::scoped_actor self{system()};
    self->request(receiver, std::chrono::seconds{3}, std::move(message))
        .receive([&](Response& response) { result = std::move(response); }, [](const caf::error&) {});
    return result;
  }

  bool submit(const enrolment::command& command) {
    const auto verdict = registry().submit(context_.branches->replica(), {{"command", command}});
    return verdict && verdict->why == enrolment::refusal::none;
  }

  /// Takes one step. Returns true if it changed something, in which case more steps may follow.
  bool reconcile(const cluster::node_file& file) {
    const auto report = blocking_request<consensus::replica_report>(context_.branches->replica(),
                                                                    consensus::get_replica_status{});
    const auto applied = registry().applied();
    const bool leads = report && report->role == "leader";
    if (!leads) controller_.rest();
    if (applied.revision == 0) return leads && create_registry(file, *report);
    if (const auto announcement = registry().announcement(); announcement && report && report->leader != 0)
      submit(*announcement);
    const auto group = context_.branches->board()->latest();
    if (!leads || !group) return false;
    controller_.set_needed_nodes(context_.partitions->needed_nodes());
    const auto step =
        controller_.next(applied, consensus::situation_of(*group, *report), file.id, clock().now());
    return step && execute(*step);
  }

  /// An existing cluster keeps its number of voters. They are managed manually unless there are 1, 3 or 5.
  bool create_registry(cluster::node_file file, const consensus::replica_report& report) {
    if (!registry_creation_blocker(context_).empty()) return false;
    const auto votes = static_cast<std::uint32_t>(report.voters.size());
    if (file.known.revision == 0 && votes % 2 == 1 && votes <= 5 && registry().options().accept_quorum == 0)
      file.known.voters = votes == file.known.nodes.size() ? 5 : votes;
    return registry().submit(context_.branches->replica(), {{"found", file.known}}).has_value();
  }

  bool change_members(consensus::change_kind kind, const controller_step& step) {
    const auto result = blocking_request<consensus::group_change_result>(
        context_.branches->replica(),
        consensus::change_group{static_cast<std::uint8_t>(kind), step.node, 0, {}, step.voters});
    return result && consensus::change_outcome{result->outcome} == consensus::change_outcome::changed;
  }

  bool execute(const controller_step& step) {
    switch (step.what) {
      case controller_step::kind::take_in: return change_members(consensus::change_kind::add, step);
      case controller_step::kind::assign: return change_members(consensus::change_kind::assign, step);
      case controller_step::kind::take_out: return change_members(consensus::change_kind::remove, step);
      case controller_step::kind::hand_over:
        blocking_request<consensus::transfer_result>(context_.branches->replica(),
                                                     consensus::transfer_leadership{step.node});
        return false;
      case controller_step::kind::tell: break;
    }
    if (step.told.what == enrolment::command::kind::forget &&
        !blocking_request<group_answer>(context_.branches->speaker(),
                                        group_order{members::command{members::remove{step.node}}}))
      return false;
    return submit(step.told);
  }

  const enrollment_context context_;
  enrolment::registry_controller controller_;
  client_tls client_tls_{registry().options()};
  cluster::node_file saved_;
  instant renews_at_{};
  bool is_stopping_ = false;
};

}  // namespace

std::string registry_creation_blocker(const enrollment_context& context) {
  const auto group = context.branches->board()->latest();
  const auto file = context.registry->file();
  for (const auto& [node, entry] : file->known.nodes) {
    const auto* member = group ? group->nodes().find(node) : nullptr;
    if (!member ||
        (member->state != member_state::removed && !std::ranges::contains(member->roles, registry_role)))
      return cluster::name_of_node(node) +
             " has not been up with --address yet, or runs a release without that option; upgrade it and "
             "start it with --address";
  }
  return {};
}

caf::actor spawn_reconciler(caf::actor_system& system, enrollment_context context) {
  return system.spawn<membership_reconciler, caf::detached>(std::move(context));
}

}  // namespace bulwark::node
