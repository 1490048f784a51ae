// SPDX-License-Identifier: BSD-3-Clause

#include <algorithm>
#include <caf/all.hpp>

#include "bulwark/actors/complaints.hpp"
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
  bool is_timed = false;
};

}  // namespace
}  // namespace bulwark::node

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::node::reconcile_tick)

namespace bulwark::node {

namespace {

using enrolment::controller_step;

/// Has a thread of its own, and waits in it for the disk and the group.
class membership_reconciler final : public system_actor {
 public:
  membership_reconciler(caf::actor_config& config, enrollment_context parts)
      : system_actor{config}, parts_{std::move(parts)}, keeper_{own().options().replace_after} {}

  const char* name() const override { return "bulwark.steward"; }

  caf::behavior make_behavior() override {
    own().on_news([self = address()] {
      if (const auto there = caf::actor_cast<caf::actor>(self)) caf::anon_send(there, reconcile_tick{});
    });
    send(this, reconcile_tick{true});
    return {[this](reconcile_tick turn) {
      const auto held = own().file();
      const auto& file = *held;
      parts_.branches->set_peers(own().peers());
      contain("keeping the node's file and certificate", [&] { keep(file); });
      contain("following the setting for client TLS", [&] {
        if (!file.is_retired)
          parts_.clients.set_listener(client_tls_.listener_for(file.known, clock().now()));
      });
      if (file.is_retired && !std::exchange(has_ended_, true)) {
        spdlog::warn("this node is retired from {}, and stops", file.cluster);
        parts_.end(false);
      }
      if (!turn.is_timed) return;
      own().correct_address();
      const bool goes_on = !file.is_retired && parts_.facts->phase == node_phase::up && speak(file);
      delayed_send(this, std::chrono::milliseconds{goes_on ? 5 : 200}, turn);
    }};
  }

 private:
  [[nodiscard]] local_registry& own() const { return *parts_.own; }

  void keep(const cluster::node_file& file) {
    if (file.known != saved_.known || file.is_retired != saved_.is_retired)
      cluster::save_node_file(own().options().data, file);
    saved_ = file;
    if (file.is_retired) return give_up_authority(own().options().data, file);
    if (clock().now() < renews_at_) return;
    renews_at_ = clock().now() + std::chrono::seconds{10};  // The clock may be set at any time.
    renew_certificate(own().options().data, file);
  }

  template <class Answer, class Question>
  std::optional<Answer> answer_of(const caf::actor& whom, Question what) {
    std::optional<Answer> got;
    caf::scoped_actor self{system()};
    self->request(whom, std::chrono::seconds{3}, std::move(what))
        .receive([&](Answer& told) { got = std::move(told); }, [](const caf::error&) {});
    return got;
  }

  bool tell(const enrolment::command& what) {
    const auto made = own().tell(parts_.branches->replica(), {{"command", what}});
    return made && made->why == enrolment::refusal::none;
  }

  /// True if something was done, after which there may be more.
  bool speak(const cluster::node_file& file) {
    const auto report =
        answer_of<consensus::replica_report>(parts_.branches->replica(), consensus::get_replica_status{});
    const auto applied = own().applied();
    const bool leads = report && report->role == "leader";
    if (!leads) keeper_.rest();
    if (applied.revision == 0) return leads && found(file, *report);
    if (const auto news = own().announcement(); news && report && report->leader != 0) tell(*news);
    const auto group = parts_.branches->board()->latest();
    if (!leads || !group) return false;
    const auto step = keeper_.next(applied, consensus::situation_of(*group, *report), file.id, clock().now());
    return step && take(*step);
  }

  /// A cluster of before goes on with as many voters as it has; by hand, unless that is 1, 3 or 5.
  bool found(cluster::node_file file, const consensus::replica_report& report) {
    if (!obstacle_to_founding(parts_).empty()) return false;
    const auto votes = static_cast<std::uint32_t>(report.voters.size());
    if (file.known.revision == 0 && votes % 2 == 1 && votes <= 5 && own().options().accept_quorum == 0)
      file.known.voters = votes == file.known.nodes.size() ? 5 : votes;
    return own().tell(parts_.branches->replica(), {{"found", file.known}}).has_value();
  }

  bool change(consensus::change_kind kind, const controller_step& step) {
    const auto result = answer_of<consensus::group_change_result>(
        parts_.branches->replica(),
        consensus::change_group{static_cast<std::uint8_t>(kind), step.node, 0, {}, step.voters});
    return result && consensus::change_outcome{result->outcome} == consensus::change_outcome::changed;
  }

  bool take(const controller_step& step) {
    switch (step.what) {
      case controller_step::kind::take_in: return change(consensus::change_kind::add, step);
      case controller_step::kind::assign: return change(consensus::change_kind::assign, step);
      case controller_step::kind::take_out: return change(consensus::change_kind::remove, step);
      case controller_step::kind::hand_over:
        answer_of<consensus::transfer_result>(parts_.branches->replica(),
                                              consensus::transfer_leadership{step.node});
        return false;
      case controller_step::kind::tell: break;
    }
    if (step.told.what == enrolment::command::kind::forget &&
        !answer_of<group_answer>(parts_.branches->speaker(),
                                 group_order{members::command{members::remove{step.node}}}))
      return false;
    return tell(step.told);
  }

  const enrollment_context parts_;
  enrolment::registry_controller keeper_;
  client_tls client_tls_{own().options()};
  cluster::node_file saved_;
  instant renews_at_{};
  bool has_ended_ = false;
};

}  // namespace

std::string obstacle_to_founding(const enrollment_context& parts) {
  const auto group = parts.branches->board()->latest();
  const auto file = parts.own->file();
  for (const auto& [node, one] : file->known.nodes) {
    const auto* member = group ? group->nodes().find(node) : nullptr;
    if (!member ||
        (member->state != member_state::removed && std::ranges::count(member->roles, registry_role) == 0))
      return cluster::name_of_node(node) +
             " has not been up with --address yet, or runs a version that does not know it: see to that "
             "first";
  }
  return {};
}

caf::actor spawn_reconciler(caf::actor_system& system, enrollment_context parts) {
  return system.spawn<membership_reconciler, caf::detached>(std::move(parts));
}

}  // namespace bulwark::node
