// SPDX-License-Identifier: BSD-3-Clause
#include "transfer.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace bulwark::consensus {

const char* to_string(transfer_outcome what) {
  switch (what) {
    case transfer_outcome::moved: return "moved";
    case transfer_outcome::not_leader: return "not the leader";
    case transfer_outcome::no_member: return "no such member";
    case transfer_outcome::unreachable: return "unreachable";
    case transfer_outcome::busy: return "busy";
    case transfer_outcome::timed_out: return "timed out";
    case transfer_outcome::lost: break;
  }
  return "lost";
}

void leadership_transfer::begin(const transfer& what, const election& ballots, instant now) {
  const auto refuse = [&](transfer_outcome why) {
    out_.emit(transferred{what.number, why, ballots.followed().node});
  };
  const auto wanted =
      what.to == node_id::none ? choose_target(ballots, ballots.alive()) : roster_.index_of(what.to);
  if (what.to != node_id::none && !(wanted && roster_.is_voter(*wanted)))
    return refuse(transfer_outcome::no_member);
  if (wanted && ballots.followed().node == roster_.at(*wanted)) return refuse(transfer_outcome::moved);
  if (!ballots.leads()) return refuse(transfer_outcome::not_leader);
  if (running_) return refuse(transfer_outcome::busy);
  if (!wanted || !ballots.alive().has(*wanted)) return refuse(transfer_outcome::unreachable);
  running_ = running_transfer{
      what.number, *wanted, ballots.own(), now + options_.interval + options_.timeout, std::nullopt, false};
}

void leadership_transfer::step_aside(const election& ballots, const settled_peers& settled, instant now) {
  constexpr unsigned doublings_max = 6;
  if (!ballots.leads() || !ballots.avoids_leading(roster_.self())) {
    attempts_to_step_aside_ = 0;
    return;
  }
  if (running_ || now < next_attempt_) return;
  node_set willing;
  for (std::size_t i = 0; i < roster_.size(); ++i)
    if (ballots.alive().has(i) && !ballots.avoids_leading(i) && settled.has(i, now)) willing.add(i);
  const auto target = choose_target(ballots, willing);
  if (!target) return;
  const auto limit = options_.interval + options_.timeout;
  next_attempt_ = now + 2 * limit * (1 << std::min(attempts_to_step_aside_++, doublings_max));
  running_ = running_transfer{std::nullopt, *target, ballots.own(), now + limit, std::nullopt, false};
}

/// The one that knows most of the log has least to learn. But one that cannot lead does not say so: who did
/// not take over comes after the others, in turn.
std::optional<std::size_t> leadership_transfer::choose_target(const election& ballots,
                                                              const node_set& candidates) const {
  const auto rank = [&](std::size_t index) {
    const auto asked_ago = std::ranges::find(asked_in_vain_, roster_.at(index)) - asked_in_vain_.begin();
    return std::tuple{!ballots.avoids_leading(index), asked_ago, ballots.chosen_of(index)};
  };
  std::optional<std::size_t> best;
  for (std::size_t i = 0; i < roster_.size(); ++i) {
    if (i == roster_.self() || !roster_.is_voter(i) || !candidates.has(i)) continue;
    if (!best || rank(i) > rank(*best)) best = i;
  }
  return best;
}

void leadership_transfer::advance(const leader& proposer, election& ballots, slot chosen, instant now,
                                  const std::function<void()>& before_asking) {
  if (!running_) return;
  if (!ballots.leads() && ballots.followed() != ballot{}) {
    const bool moved = ballots.followed().node == roster_.at(running_->to);
    return finish(moved ? transfer_outcome::moved : transfer_outcome::lost, ballots.followed());
  }
  if (now >= running_->until) return finish(transfer_outcome::timed_out, ballots.followed());
  if (!ballots.leads()) {
    if (!ballots.alive().has(running_->to)) finish(transfer_outcome::unreachable, ballots.followed());
    return;
  }
  if (ballots.own() != running_->under) return finish(transfer_outcome::lost, ballots.followed());
  if (!ballots.alive().has(running_->to)) return finish(transfer_outcome::unreachable, ballots.followed());

  auto& fewest = running_->fewest_in_flight;
  if (!fewest) fewest = proposer.in_flight();
  if (proposer.in_flight() < *fewest) {
    fewest = proposer.in_flight();
    running_->until = now + options_.interval + options_.timeout;
  }
  // Before it serves, pauses between two slots come while it recovers what leaders before it acknowledged.
  if (!proposer.serves() || proposer.in_flight() > 0) return;
  if (running_->told != chosen) {
    running_->told = chosen;
    out_.post(roster_.at(running_->to), chosen_up_to{running_->under, chosen});
    ballots.ask(running_->to);
  }
  if (ballots.chosen_of(running_->to) < chosen || std::exchange(running_->asked, true)) return;
  running_->offered = true;
  before_asking();
  out_.post(roster_.at(running_->to), take_over{running_->under, chosen});
}

node_id leadership_transfer::successor() const {
  return running_ && running_->offered ? roster_.at(running_->to) : node_id::none;
}

void leadership_transfer::on_interval() {
  if (running_) running_->asked = false;
}

void leadership_transfer::finish(transfer_outcome result, ballot leader) {
  const auto target = roster_.at(running_->to);
  std::erase_if(asked_in_vain_, [&](node_id one) { return one == target || !roster_.index_of(one); });
  if (result == transfer_outcome::timed_out) asked_in_vain_.insert(asked_in_vain_.begin(), target);
  if (running_->number) out_.emit(transferred{*running_->number, result, leader.node});
  running_.reset();
}

}  // namespace bulwark::consensus
