// SPDX-License-Identifier: BSD-3-Clause
// The actions that a simulated machine takes by itself: joining, membership reconciliation and peer
// discovery.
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
  if (step.told.what == command::kind::release) return "release";
  return step.told.what == command::kind::forget ? "forget" : "replace";
}

}  // namespace

void growing_world::start(machine& host) {
  if (host.registry || !host.saved || host.saved->is_retired) return;
  auto& location = host.saved->known.nodes.at(host.number()).at;
  const bool has_moved = location.address != host.address;
  if (has_moved) location = {location.version + 1, host.address, host.zone};
  host.registry = std::make_shared<node::local_registry>(options_, *host.saved);
  host.controller.rest();
  host.busy_until = host.discovery_due = host.health_due = {};
  group_.restart(host.which());
  follow_links();
  if (has_moved || group_.member_at(host.which()).life() == 1)
    on_step(has_moved ? "move" : "first start", &host);
}

void growing_world::kill(machine& host) {
  ++host.life;
  if (!std::exchange(host.registry, {})) return;
  group_.crash(host.which(), false);
  group_.at(random_.below(2) == 0 ? 0ms : group_.draw(200ms), [this] { follow_links(); });
  group_.at(group_.draw(sometimes(4) ? 4s : 500ms), [this, &host] { start(host); });
}

void growing_world::take_turn(machine& host) {
  if (!host.saved) return ask_to_join(host);
  if (!host.registry || group_.is_paused(host.which())) return;
  host.saved = *host.registry->file();
  if (host.saved->is_retired) {
    group_.found().expect(log_.has_ended(host.number()), "a node stops for good that is not retired");
    ++seen_["a retired node stops"];
    return kill(host);
  }
  discover_peers(host);
  if (group_.now() >= host.busy_until) reconcile(host);
}

void growing_world::ask_to_join(machine& host) {
  auto* seed_node = any_running();
  if (host.is_gone || !seed_node || group_.now() < host.busy_until) return;
  host.busy_until = group_.now() + 1s;
  const command wanted{
      .what = command::kind::admit, .token = host.key, .key = host.key, .at = {0, host.address, host.zone}};
  submit(*seed_node, {{"command", wanted}},
         [this, &host, seed_node, life = host.life](const enrolment::verdict& result) {
           if (result.why != refusal::none || host.life != life || host.saved) return;
           group_.found().expect(!numbered(result.node), "a number was given twice");
           cluster::node_file file{.id = result.node, .known = seed_node->registry->file()->known};
           for (const auto& voter : group_.group_of(seed_node->which()).nodes)
             if (voter.votes && number(voter.id) != file.id) file.first_voters.push_back(number(voter.id));
           if (file.first_voters.empty() || !file.known.nodes.contains(file.id)) return;
           file.known.nodes.at(file.id).at = {1, host.address, host.zone};
           host.saved = std::move(file);
           group_.at(group_.draw(sometimes(10) ? 15s : 50ms), [this, &host] { start(host); });
         });
  on_step("admit", &host);
}

void growing_world::reconcile(machine& host) {
  const auto status = group_.member_at(host.which()).core().status();
  const bool leads = status.role == consensus::replica_role::leader;
  if (!leads) host.controller.rest();
  if (host.registry->applied().revision == 0) {
    if (leads) submit(host, {{"found", host.saved->known}});
    host.busy_until = group_.now() + 200ms;
  } else if (const auto announcement = host.registry->announcement();
             announcement && status.leader != consensus::ballot{}) {
    submit(host, {{"command", *announcement}});
    host.busy_until = group_.now() + 200ms;
    on_step("announce", &host);
  } else if (leads) {
    lead(host);
  }
}

void growing_world::lead(machine& host) {
  using health = enrolment::registry_controller::health;
  if (group_.now() >= host.health_due) {
    host.health_due = group_.now() + (sometimes(20) ? group_.draw(1s) : 0s);
    for (const auto& other : machines_)
      if (other.saved) host.peer_health[other.number()] = is_linked(host, other) ? health::up : health::down;
  }
  voter_keeper::situation situation{host.peer_health, {}, {}};
  for (const auto& node : group_.group_of(host.which()).nodes)
    (node.votes ? situation.voters : situation.learners).push_back(number(node.id));
  if (const auto step =
          host.controller.next(host.registry->applied(), situation, host.number(), group_.now()))
    execute(host, *step);
}

void growing_world::execute(machine& leader, const controller_step& step) {
  leader.busy_until = group_.now() + group_.draw(200ms);
  consensus::change_members change{.node = node_id{step.node}, .address = {}};
  auto concerned = step.node;
  for (const auto voter : step.voters) {
    change.voters.push_back(node_id{voter});
    if (!group_.group_of(leader.which()).is_voter(node_id{voter}) || concerned == 0) concerned = voter;
  }
  if (step.what == controller_step::kind::tell) {
    submit(leader, {{"command", step.told}});
  } else if (step.what == controller_step::kind::hand_over) {
    group_.transfer_leadership(leader.which(), step.node - 1);
  } else {
    if (step.what == controller_step::kind::take_in) {
      change.kind = change_kind::add;
    } else if (step.what == controller_step::kind::assign) {
      change.kind = change_kind::assign;
    } else {
      change.kind = change_kind::remove;
    }
    group_.change_group(leader.which(), change);
  }
  on_step(name_of(step), numbered(concerned));
}

/// Once the faults have stopped, each node acts as if its `--join` named all running nodes.
void growing_world::discover_peers(machine& host) {
  if (group_.now() < host.discovery_due) return;
  host.discovery_due = group_.now() + 250ms;
  bool misses = false;
  for (const auto& [node, address] : host.registry->peers()) {
    const auto* expected = numbered(node);
    if (expected && is_linked(host, *expected)) continue;
    misses = true;
    if (auto* actual = running_at(to_string(address)); actual && actual == expected) contact(host, *actual);
  }
  if (auto* named = is_calm_ && misses ? any_running() : nullptr; named && named != &host)
    contact(host, *named);
}

void growing_world::contact(machine& host, machine& other) {
  const auto knows = [](const machine& observer, const machine& peer) {
    return cluster::objection_to(observer.registry->file()->known, peer.number(), peer.key).empty();
  };
  const auto exchange = [&host, &other] {
    other.registry->merge(host.registry->file()->known);
    host.registry->merge(other.registry->file()->known);
  };
  if (!reaches(host, other) || host.registry->file()->known.is_retired(other.number())) return;
  if (knows(other, host)) return exchange();
  const bool has_no_leader = group_.member_at(other.which()).core().status().leader == consensus::ballot{};
  if (has_no_leader && host.number() > other.registry->file()->known.highest) return exchange();
  submit(other, nlohmann::json::object(),
         [=, this, &host, &other, life = host.life](const enrolment::verdict&) {
           if (host.life != life) return;
           if (knows(other, host)) return exchange();
           ++seen_["a node is turned away"];
           host.registry->note_rejected();
         });
}

void growing_world::follow_links() {
  for (std::uint32_t high = 2; high <= group_.size(); ++high)
    for (std::uint32_t low = 1; low < high; ++low)
      group_.set_link(high - 1, low - 1,
                      numbered(high) && numbered(low) && is_linked(*numbered(high), *numbered(low)));
}

void growing_world::submit(machine& target, nlohmann::json request, verdict_callback on_verdict) {
  const auto kind = request.empty() ? consensus::request_kind::read : consensus::request_kind::write;
  if (!request.empty()) request["told"] = ++submitted_;
  group_.request(target.which(), kind, node::registry_request(request),
                 [&target, on_verdict = std::move(on_verdict)](const consensus::answer& response) {
                   if (response.result != consensus::outcome::done) return;
                   if (const auto result = target.registry->take_reply(response.reply); result && on_verdict)
                     on_verdict(*result);
                 });
}

bool growing_world::reaches(const machine& host, const machine& other) const {
  return host.registry && other.registry && std::max(host.cut_off_until, other.cut_off_until) <= group_.now();
}

/// The node with the higher number dials, and each side looks the other up in its registry.
bool growing_world::is_linked(const machine& host, const machine& other) const {
  if (!reaches(host, other)) return false;
  const auto& low = host.number() < other.number() ? host : other;
  const auto& high = &low == &host ? other : host;
  const auto file = high.registry->file();
  const auto dialled = file->known.nodes.find(low.number());
  return dialled != file->known.nodes.end() && dialled->second.at.address == low.address &&
         low.registry->file()->known.nodes.contains(high.number());
}

growing_world::machine* growing_world::numbered(std::uint32_t node) {
  const auto found = std::ranges::find(machines_, node, &machine::number);
  return node == 0 || found == machines_.end() ? nullptr : &*found;
}

growing_world::machine* growing_world::running_at(const std::string& address) {
  const auto found = std::ranges::find(machines_, address, &machine::address);
  return found == machines_.end() || !found->registry ? nullptr : &*found;
}

}  // namespace bulwark::test
