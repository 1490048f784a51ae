// SPDX-License-Identifier: BSD-3-Clause
// What a machine of a growing world does by itself: joining, and the turns of its membership_reconciler and
// its greeter.
#include <algorithm>

#include "enrollment/registry_machine.hpp"
#include "growing_world.hpp"

namespace bulwark::test {

using namespace std::chrono_literals;
using consensus::change_kind;
using consensus::node_id;
using enrolment::command;
using enrolment::controller_step;
using enrolment::refusal;

namespace {

std::string name_of(const controller_step& step) {
  switch (step.what) {
    case controller_step::kind::take_in: return "take in";
    case controller_step::kind::assign: return "assign";
    case controller_step::kind::hand_over: return "hand over";
    case controller_step::kind::take_out: return "take out";
    case controller_step::kind::tell: break;
  }
  return step.told.what == command::kind::release  ? "release"
         : step.told.what == command::kind::forget ? "forget"
                                                   : "replace";
}

}  // namespace

void growing_world::start(machine& one) {
  if (one.own || !one.saved || one.saved->is_retired) return;
  auto& at = one.saved->known.nodes.at(one.number()).at;
  const bool has_moved = at.address != one.address;
  if (has_moved) at = {at.version + 1, one.address, one.zone};
  one.own = std::make_shared<node::local_registry>(options_, *one.saved);
  one.keeper.rest();
  one.busy_until = one.greets_at = one.heard_at = {};
  group_.restart(one.which());
  follow_links();
  if (has_moved || group_.member_at(one.which()).life() == 1)
    passes(has_moved ? "move" : "first start", &one);
}

void growing_world::kill(machine& one) {
  ++one.life;
  if (!std::exchange(one.own, {})) return;
  group_.crash(one.which(), false);
  group_.at(dice_.below(2) == 0 ? 0ms : group_.draw(200ms), [this] { follow_links(); });
  group_.at(group_.draw(sometimes(4) ? 4s : 500ms), [this, &one] { start(one); });
}

void growing_world::take_turn(machine& one) {
  if (!one.saved) return ask_to_join(one);
  if (!one.own || group_.is_paused(one.which())) return;
  one.saved = *one.own->file();
  if (one.saved->is_retired) {
    group_.found().expect(log_.has_ended(one.number()), "a node stops for good that is not retired");
    ++seen_["a retired node stops"];
    return kill(one);
  }
  greet_the_missed(one);
  if (group_.now() >= one.busy_until) speak(one);
}

void growing_world::ask_to_join(machine& one) {
  auto* door = any_running();
  if (one.is_gone || !door || group_.now() < one.busy_until) return;
  one.busy_until = group_.now() + 1s;
  const command wanted{
      .what = command::kind::admit, .token = one.key, .key = one.key, .at = {0, one.address, one.zone}};
  tell(*door, {{"command", wanted}}, [this, &one, door, life = one.life](const enrolment::verdict& made) {
    if (made.why != refusal::none || one.life != life || one.saved) return;
    group_.found().expect(!numbered(made.node), "a number was given twice");
    cluster::node_file file{.id = made.node, .known = door->own->file()->known};
    for (const auto& voter : group_.group_of(door->which()).nodes)
      if (voter.votes && number(voter.id) != file.id) file.first_voters.push_back(number(voter.id));
    if (file.first_voters.empty() || !file.known.nodes.contains(file.id)) return;
    file.known.nodes.at(file.id).at = {1, one.address, one.zone};
    one.saved = std::move(file);
    group_.at(group_.draw(sometimes(10) ? 15s : 50ms), [this, &one] { start(one); });
  });
  passes("admit", &one);
}

void growing_world::speak(machine& one) {
  const auto status = group_.member_at(one.which()).core().status();
  const bool leads = status.role == consensus::replica_role::leader;
  if (!leads) one.keeper.rest();
  if (one.own->applied().revision == 0) {
    if (leads) tell(one, {{"found", one.saved->known}});
    one.busy_until = group_.now() + 200ms;
  } else if (const auto news = one.own->announcement(); news && status.leader != consensus::ballot{}) {
    tell(one, {{"command", *news}});
    one.busy_until = group_.now() + 200ms;
    passes("announce", &one);
  } else if (leads) {
    lead(one);
  }
}

void growing_world::lead(machine& one) {
  using health = enrolment::registry_controller::health;
  if (group_.now() >= one.heard_at) {
    one.heard_at = group_.now() + (sometimes(20) ? group_.draw(1s) : 0s);
    for (const auto& other : machines_)
      if (other.saved) one.heard_of[other.number()] = is_linked(one, other) ? health::up : health::down;
  }
  voter_keeper::situation how{one.heard_of, {}, {}};
  for (const auto& node : group_.group_of(one.which()).nodes)
    (node.votes ? how.voters : how.learners).push_back(number(node.id));
  if (const auto step = one.keeper.next(one.own->applied(), how, one.number(), group_.now()))
    take(one, *step);
}

void growing_world::take(machine& leader, const controller_step& step) {
  leader.busy_until = group_.now() + group_.draw(200ms);
  consensus::change_members change{.node = node_id{step.node}, .address = {}};
  auto concerned = step.node;
  for (const auto voter : step.voters) {
    change.voters.push_back(node_id{voter});
    if (!group_.group_of(leader.which()).is_voter(node_id{voter}) || concerned == 0) concerned = voter;
  }
  if (step.what == controller_step::kind::tell) {
    tell(leader, {{"command", step.told}});
  } else if (step.what == controller_step::kind::hand_over) {
    group_.transfer_leadership(leader.which(), step.node - 1);
  } else {
    change.kind = step.what == controller_step::kind::take_in  ? change_kind::add
                  : step.what == controller_step::kind::assign ? change_kind::assign
                                                               : change_kind::remove;
    group_.change_group(leader.which(), change);
  }
  passes(name_of(step), numbered(concerned));
}

/// Once all is calm each node has been given `--join`, with a name of all that run.
void growing_world::greet_the_missed(machine& one) {
  if (group_.now() < one.greets_at) return;
  one.greets_at = group_.now() + 250ms;
  bool misses = false;
  for (const auto& [node, address] : one.own->peers()) {
    const auto* meant = numbered(node);
    if (meant && is_linked(one, *meant)) continue;
    misses = true;
    if (auto* there = running_at(to_string(address)); there && there == meant) greet(one, *there);
  }
  if (auto* named = is_calm_ && misses ? any_running() : nullptr; named && named != &one) greet(one, *named);
}

void growing_world::greet(machine& one, machine& other) {
  const auto knows = [](const machine& at, const machine& whom) {
    return cluster::objection_to(at.own->file()->known, whom.number(), whom.key).empty();
  };
  const auto exchange = [&one, &other] {
    other.own->hear(one.own->file()->known);
    one.own->hear(other.own->file()->known);
  };
  if (!reaches(one, other) || one.own->file()->known.is_retired(other.number())) return;
  if (knows(other, one)) return exchange();
  const bool has_no_leader = group_.member_at(other.which()).core().status().leader == consensus::ballot{};
  if (has_no_leader && one.number() > other.own->file()->known.highest) return exchange();
  tell(other, nlohmann::json::object(), [=, this, &one, &other, life = one.life](const enrolment::verdict&) {
    if (one.life != life) return;
    if (knows(other, one)) return exchange();
    ++seen_["a node is turned away"];
    one.own->note_turned_away();
  });
}

void growing_world::follow_links() {
  for (std::uint32_t high = 2; high <= group_.size(); ++high)
    for (std::uint32_t low = 1; low < high; ++low)
      group_.set_link(high - 1, low - 1,
                      numbered(high) && numbered(low) && is_linked(*numbered(high), *numbered(low)));
}

void growing_world::tell(machine& at, nlohmann::json what, verdict_taker then) {
  const auto kind = what.empty() ? consensus::request_kind::read : consensus::request_kind::write;
  if (!what.empty()) what["told"] = ++told_;
  group_.request(at.which(), kind, node::register_request(what),
                 [&at, then = std::move(then)](const consensus::answer& got) {
                   if (got.result != consensus::outcome::done) return;
                   if (const auto made = at.own->take_reply(got.reply); made && then) then(*made);
                 });
}

bool growing_world::reaches(const machine& one, const machine& other) const {
  return one.own && other.own && std::max(one.cut_off_until, other.cut_off_until) <= group_.now();
}

/// The higher number dials, and each asks its register who the other is.
bool growing_world::is_linked(const machine& one, const machine& other) const {
  if (!reaches(one, other)) return false;
  const auto& low = one.number() < other.number() ? one : other;
  const auto& high = &low == &one ? other : one;
  const auto file = high.own->file();
  const auto dialled = file->known.nodes.find(low.number());
  return dialled != file->known.nodes.end() && dialled->second.at.address == low.address &&
         low.own->file()->known.nodes.contains(high.number());
}

growing_world::machine* growing_world::numbered(std::uint32_t node) {
  const auto found = std::ranges::find(machines_, node, &machine::number);
  return node == 0 || found == machines_.end() ? nullptr : &*found;
}

growing_world::machine* growing_world::running_at(const std::string& address) {
  const auto found = std::ranges::find(machines_, address, &machine::address);
  return found == machines_.end() || !found->own ? nullptr : &*found;
}

}  // namespace bulwark::test
