// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/voter_keeper_actor.hpp"

#include <caf/all.hpp>
#include <utility>

#include "bulwark/actors/next_tick.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/actors/system_actor.hpp"
#include "bulwark/consensus/core/configuration.hpp"
#include "bulwark/consensus/group_machine.hpp"
#include "bulwark/consensus/messages.hpp"
#include "bulwark/supervision/core/voter_keeper.hpp"

namespace bulwark::consensus {

namespace {

struct voters_look {};

}  // namespace

}  // namespace bulwark::consensus

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::voters_look)

namespace bulwark::consensus {

namespace {

constexpr duration report_patience = std::chrono::seconds{1};
constexpr duration change_patience = std::chrono::seconds{12};

voter_keeper::node_health health_by(member_state state) {
  if (state == member_state::up) return voter_keeper::node_health::up;
  if (state == member_state::down || state == member_state::removed) return voter_keeper::node_health::down;
  return voter_keeper::node_health::doubtful;
}

class voter_keeper_actor final : public system_actor {
 public:
  voter_keeper_actor(caf::actor_config& config, voter_keeper_options options)
      : system_actor{config}, options_{std::move(options)}, keeper_{options_.patience} {}

  const char* name() const override { return "bulwark.voters"; }

  caf::behavior make_behavior() override {
    rest();
    return {[this](voters_look) { look(); }};
  }

 private:
  void rest() { scheduled_send(this, next_tick(system(), options_.look_every), voters_look{}); }

  void look() {
    request(options_.replica, report_patience, get_replica_status{})
        .then([this](const replica_report& report) { weigh(report); }, [this](caf::error&) { rest(); });
  }

  void weigh(const replica_report& report) {
    const auto group = options_.board->latest();
    if (report.role != "leader" || !group || (options_.rests && options_.rests())) {
      keeper_.rest();
      return rest();
    }
    const auto change = keeper_.next(situation_of(*group, report), clock().now());
    if (!change) return rest();
    const auto kind = change->gone == 0 ? change_kind::add : change_kind::replace;
    const auto node = change->gone == 0 ? change->newcomer : change->gone;
    request(options_.replica, change_patience,
            change_group{static_cast<std::uint8_t>(kind), node, change->newcomer, {}})
        .then([this, what = *change](const group_change_result& result) { conclude(what, result); },
              [this](caf::error&) { rest(); });
  }

  void conclude(const voter_keeper::change& what, const group_change_result& result) {
    const change_outcome how{result.outcome};
    if (what.gone != 0)
      spdlog::warn("n{} is still down; replacing it as a voter with n{}: {}", what.gone, what.newcomer,
                   to_string(how));
    rest();
  }

  const voter_keeper_options options_;
  voter_keeper keeper_;
};

}  // namespace

voter_keeper::situation situation_of(const membership_group& group, const replica_report& report) {
  voter_keeper::situation made{{}, report.voters, report.learners};
  for (const auto& [node, one] : group.nodes().all()) made.nodes[node] = health_by(one.state);
  return made;
}

caf::actor spawn_voter_keeper(caf::actor_system& system, voter_keeper_options options) {
  return system.spawn<voter_keeper_actor>(std::move(options));
}

}  // namespace bulwark::consensus
