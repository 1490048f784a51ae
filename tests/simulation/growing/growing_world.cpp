// SPDX-License-Identifier: BSD-3-Clause
#include "growing_world.hpp"

#include <algorithm>

#include "enrollment/registry_machine.hpp"

namespace bulwark::test {

using namespace std::chrono_literals;
using consensus::request_kind;
using enrolment::command;

namespace {

constexpr std::size_t numbers_max = 12;
constexpr duration turn_length = 25ms;

}  // namespace

growing_world::growing_world(std::uint64_t seed, bool trace)
    : random_{random_stream::at(seed ^ 0x67726f77)},
      group_{seed, trace,
             [this](std::size_t index, std::unique_ptr<consensus::state_machine> service) {
               return with_registry(index, std::move(service));
             },
             growth_ties{numbers_max, [this](std::size_t index) {
                           std::vector<consensus::node_id> voters;
                           for (const auto voter : numbered(number(group_.id_of(index)))->saved->first_voters)
                             voters.push_back(consensus::node_id{voter});
                           return voters;
                         }}} {}

std::unique_ptr<consensus::state_machine> growing_world::with_registry(
    std::size_t index, std::unique_ptr<consensus::state_machine> service) {
  const auto registry = numbered(number(group_.id_of(index)))->registry;
  return node::with_registry(std::move(service), [this, registry](const enrolment::node_registry& known) {
    group_.found().expect(known.revision != log_.revision || known == log_, "two registers of one revision");
    if (known.revision > log_.revision) {
      log_ = known;
      group_.say("the register is " + nlohmann::json(known).dump());
    }
    registry->apply(known);
  });
}

std::string growing_world::run() {
  found();
  turn();
  group_.run(30s);
  is_calm_ = true;
  group_.say("calm");
  group_.calm_network();
  group_.run(16s);  // Pending operations finish, and nodes that never started are given up.
  group_.run_until([this] { return unfinished().empty(); }, 60s);
  if (const auto problem = unfinished(); !problem.empty()) group_.found().add("calm, but " + problem);
  if (!group_.found().any()) prove_that_it_serves();
  if (!group_.found().any()) group_.check_history();
  seen_["a node is retired"] += log_.highest - log_.nodes.size();
  seen_["a write is done"] += group_.seen().of(happening::write_done);
  seen_["a snapshot is installed"] += group_.seen().of(happening::snapshot_installed);
  return group_.found().first();
}

void growing_world::found() {
  auto& first = machines_.emplace_back(machine{"k0", new_address(), "0"});
  first.saved = {
      .id = 1,
      .known = {.highest = 1, .voters = 5, .nodes = {{1, {{1, first.address, first.zone}, first.key}}}},
      .first_voters = {1}};
  start(first);
}

void growing_world::turn() {
  operate();
  disturb();
  for (auto& host : machines_) take_turn(host);
  follow_links();
  group_.at(turn_length, [this] { turn(); });
}

void growing_world::operate() {
  auto* target = any_running();
  if (!target) return;
  if (sometimes(4))
    group_.submit(target->which(), sometimes(3) ? request_kind::read : request_kind::write, random_.below(3));
  const auto any_number = [this] { return 1 + static_cast<std::uint32_t>(random_.below(log_.highest + 1)); };
  if (machines_.size() < numbers_max && sometimes(log_.nodes.size() < 4 ? 30 : 150)) {
    const auto key = "k" + std::to_string(machines_.size());
    const command invite{.what = command::kind::invite,
                         .token = key,
                         .terms = {.ends_ms = 1, .replaces = sometimes(4) ? any_number() : 0}};
    submit(*target, {{"command", invite}});
    machines_.push_back({key, new_address(), std::to_string(random_.below(3))});
  }
  if (sometimes(100)) {
    const command leave{.what = command::kind::leave, .number = any_number(), .is_forced = sometimes(3)};
    submit(*target, {{"command", leave}});
    on_step("leave", numbered(leave.number));
  }
  if (sometimes(1000))
    submit(*target, {{"command", command{.what = command::kind::set_voters,
                                         .number = 1 + 2 * static_cast<std::uint32_t>(random_.below(3))}}});
}

void growing_world::disturb() {
  auto& host = machines_[random_.below(machines_.size())];
  if (sometimes(150)) kill(host);
  if (sometimes(200)) host.cut_off_until = group_.now() + group_.draw(3s);
  if (host.registry && sometimes(300)) group_.pause(host.which(), group_.draw(2s));
  if (host.registry && sometimes(100)) move(host);
  if (!host.saved && sometimes(30)) {
    ++host.life;
    host.is_gone = true;
  }
  if (!sometimes(5000)) return;
  ++seen_["all move at once"];
  for (auto& other : machines_)
    if (other.registry) move(other);
}

void growing_world::move(machine& host) {
  kill(host);
  host.address = new_address();
}

void growing_world::on_step(const std::string& step, machine* concerned) {
  group_.say("step: " + step);
  if (!sometimes(6)) return;
  const auto leader = group_.leader();
  const bool hits_leader = random_.below(2) == 0;
  auto* victim = concerned;
  if (hits_leader) victim = leader ? numbered(number(group_.id_of(*leader))) : nullptr;
  if (!victim) return;
  ++seen_[step + (hits_leader ? ": the leader is killed" : ": the node is killed")];
  group_.at(group_.draw(random_.below(2) == 0 ? 3ms : 60ms), [this, victim] { kill(*victim); });
}

std::string growing_world::unfinished() {
  const auto leader = group_.leader();
  if (!leader) return "nobody leads";
  const auto& agreed = group_.group_of(*leader);
  std::set<std::string> zones, voting_zones;
  for (const auto& [node, entry] : log_.nodes) {
    const auto name = cluster::name_of_node(node);
    const auto* node_host = numbered(node);
    if (entry.is != enrolment::standing::in || entry.replaces != 0) return name + " is neither in nor out";
    if (!node_host || !node_host->registry) return name + " is in, and does not run";
    if (entry.at.address != node_host->address) return "the log has another address for " + name;
    if (node_host->saved->known != log_) return name + " has another register";
    if (!agreed.find(consensus::node_id{node})) return name + " is not in the group";
    if (group_.group_of(node_host->which()) != agreed) return name + " goes by another configuration";
    zones.insert(entry.at.zone);
    if (agreed.is_voter(consensus::node_id{node})) voting_zones.insert(entry.at.zone);
  }
  for (const auto& host : machines_)
    if (host.saved && !log_.nodes.contains(host.number()) && !host.saved->is_retired)
      return cluster::name_of_node(host.number()) + " is out, and does not know it";
  if (agreed.nodes.size() != log_.nodes.size()) return "the group has a node that is out";
  if (agreed.voters() != std::min<std::size_t>(log_.voters, (log_.nodes.size() - 1) | 1))
    return std::to_string(agreed.voters()) + " of " + std::to_string(log_.nodes.size()) + " vote";
  if (voting_zones.size() != std::min(zones.size(), agreed.voters())) return "a zone has no vote";
  return group_.open_requests() == 0 ? "" : "requests are open";
}

void growing_world::prove_that_it_serves() {
  const auto done = [this] { return group_.seen().of(happening::write_done); };
  const auto wanted = done() + log_.nodes.size();
  for (const auto& [node, entry] : log_.nodes) group_.submit(node - 1, request_kind::write, node);
  group_.run_until([&] { return done() == wanted; }, 4s);
  group_.found().expect(done() == wanted, "calm, but a node does not serve");
}

growing_world::machine* growing_world::any_running() {
  std::vector<machine*> running;
  for (auto& host : machines_)
    if (host.registry) running.push_back(&host);
  return running.empty() ? nullptr : running[random_.below(running.size())];
}

}  // namespace bulwark::test
