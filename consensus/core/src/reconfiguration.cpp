// SPDX-License-Identifier: BSD-3-Clause
#include "reconfiguration.hpp"

#include <algorithm>
#include <utility>

namespace bulwark::consensus {

void reconfiguration::begin(const change_members& what, const election& ballots, leader& proposer,
                            slot chosen, bool moving, instant now) {
  const auto refuse = [&](change_outcome why) {
    out_.emit(members_changed{what.number, why, ballots.followed().node});
  };
  if (!ballots.leads()) return refuse(change_outcome::not_leader);
  const bool proposing = proposer.now_in() == leader::phase::proposing;
  if (running_ || moving || !proposing) return refuse(change_outcome::busy);
  auto planned = plan(roster_.current(), what);
  if (planned.result != change_outcome::changed) return refuse(planned.result);
  if (!name_disks(planned.nodes, ballots.own().round, now)) return refuse(change_outcome::behind);
  configuration wanted{slot::none, roster_.current().at, std::move(planned.nodes),
                       roster_.current().accept_quorum};
  if (const auto result = check(wanted, ballots, chosen, now); result != change_outcome::changed)
    return refuse(result);
  proposer.propose(to_value(wanted));
  running_ = running_change{what.number, std::move(wanted), ballots.own(), now + options_.request_timeout};
}

bool reconfiguration::name_disks(std::vector<group_node>& nodes, std::uint64_t round, instant now) const {
  for (auto& one : nodes) {
    if (!one.votes || roster_.current().is_voter(one.id)) continue;
    one.disk = disk_id::none;
    one.begins_behind = 0;
    const auto index = roster_.index_of(one.id);
    if (!index) continue;
    if (!disks_.is_support_known(*index)) return false;
    if (!disks_.understands(*index)) continue;
    const auto* shown = disks_.shown_by(*index, now);
    if (!shown) return false;
    if (shown->standing == disk_standing::sound) continue;
    one.disk = shown->disk;
    one.begins_behind = round;
  }
  return true;
}

void reconfiguration::take_in_disks(const election& ballots, leader& proposer, slot chosen, bool moving,
                                    instant now) {
  if (running_ || moving || !ballots.leads() || !proposer.serves()) return;
  for (std::size_t i = 0; i < roster_.size(); ++i) {
    if (i == roster_.self() || !roster_.is_voter(i)) continue;
    const auto* shown = disks_.shown_by(i, now);
    if (!shown || shown->standing != disk_standing::forgot || shown->disk == roster_.disk_of(i)) continue;
    configuration wanted{slot::none, roster_.current().at, roster_.current().nodes,
                         roster_.current().accept_quorum};
    for (auto& one : wanted.nodes)
      if (one.id == roster_.at(i)) {
        one.disk = shown->disk;
        one.begins_behind = ballots.own().round;
      }
    if (check(wanted, ballots, chosen, now) != change_outcome::changed) continue;
    proposer.propose(to_value(wanted));
    running_ = running_change{{}, std::move(wanted), ballots.own(), now + options_.request_timeout};
    return;
  }
}

/// The group must go on with the new voters: a quorum of them was just heard of, since a wrong guess would
/// cost its availability; and whoever is new among them holds what the group agreed on, up to what a leader
/// can have in flight.
change_outcome reconfiguration::check(const configuration& wanted, const election& ballots, slot chosen,
                                      instant now) const {
  std::size_t reached = 0;
  for (const auto& one : wanted.nodes) {
    if (!one.votes) continue;
    const auto index = roster_.index_of(one.id);
    const auto* before = roster_.current().find(one.id);
    const bool is_new = !before || !before->votes || before->disk != one.disk;
    // Who has a vote that it cannot give does not answer as a voter, and shows what it has.
    const auto* shown = index ? disks_.shown_by(*index, now) : nullptr;
    const bool cannot_vote =
        !is_new && shown && shown->standing != disk_standing::sound && shown->disk != one.disk;
    const bool heard = (is_new && shown) || (index && !cannot_vote && ballots.was_just_heard(*index, now));
    reached += heard ? 1 : 0;
    if (!is_new) continue;
    const auto knows =
        heard ? std::max(ballots.chosen_of(*index), shown ? shown->chosen : slot::none) : slot::none;
    if (!heard || number(knows) + 4 * options_.window < number(chosen)) return change_outcome::behind;
  }
  if (!wanted.is_voter(options_.self)) return change_outcome::leads;
  return reached >= std::max(wanted.accept_votes(), wanted.prepare_votes()) ? change_outcome::changed
                                                                            : change_outcome::unsafe;
}

void reconfiguration::on_adopted() {
  if (running_ && running_->wanted.nodes == roster_.current().nodes) running_->adopted = true;
}

void reconfiguration::advance(const leader& proposer, const election& ballots, instant now) {
  if (!running_) return;
  if (running_->adopted && ballots.leads() && proposer.serves()) return finish(change_outcome::changed);
  const bool leads_on = ballots.leads() && (running_->adopted || ballots.own() == running_->under);
  if (!leads_on || now >= running_->until) finish(change_outcome::lost);
}

void reconfiguration::finish(change_outcome result) {
  if (running_->number) out_.emit(members_changed{*running_->number, result, node_id::none});
  running_.reset();
}

}  // namespace bulwark::consensus
