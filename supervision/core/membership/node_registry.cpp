// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/supervision/core/node_registry.hpp"

#include <algorithm>
#include <utility>

namespace bulwark::enrolment {

namespace {

verdict invite(node_registry& all, const command& what) {
  if (what.terms.uses == 0 || what.terms.may == right::none) return {refusal::malformed};
  if (what.terms.replaces != 0 && !all.nodes.contains(what.terms.replaces)) return {refusal::unknown};
  std::erase_if(all.invitations, [&](const auto& one) { return one.second.ends_ms <= what.now_ms; });
  if (all.invitations.size() >= node_registry::invitations_max && !all.invitations.contains(what.token))
    return {refusal::full};
  all.invitations.emplace(what.token, what.terms);
  return {};
}

verdict admit_node(node_registry& all, const command& what, std::uint32_t replaces) {
  for (const auto& [number, one] : all.nodes)
    if (one.at.address == what.at.address && number != replaces) return {refusal::address_taken, number};
  if (all.nodes.size() >= node_registry::nodes_max) return {refusal::full};
  all.nodes[++all.highest] = {{0, what.at.address, what.at.zone}, what.key, standing::joining, replaces};
  return {refusal::none, all.highest};
}

verdict admit(node_registry& all, const command& what) {
  const bool is_node = !what.at.address.empty();
  if (what.key.empty()) return {refusal::malformed};
  if (const auto known = all.node_with(what.key); is_node && known != 0) return {refusal::none, known};
  const auto* terms = all.invitation_for(what.token, what.now_ms);
  if (!terms || is_node != (terms->may == right::node)) {
    const auto has_key = [&](const auto& one) { return one.second.key == what.key; };
    return {!is_node && std::ranges::any_of(all.persons, has_key) ? refusal::none : refusal::no_such_token};
  }
  verdict made;
  if (is_node)
    made = admit_node(all, what, terms->replaces);
  else if (all.persons.size() >= node_registry::persons_max && !all.persons.contains(terms->name))
    made = {refusal::full};
  else
    all.persons[terms->name] = {what.key, terms->may};
  if (made.why == refusal::none && --all.invitations.at(what.token).uses == 0)
    all.invitations.erase(what.token);
  return made;
}

verdict leave(node_registry& all, enrolled_node& one, bool is_forced) {
  if (one.is >= standing::leaving) return {};
  const auto staying =
      std::ranges::count(all.nodes, standing::in, [](const auto& any) { return any.second.is; });
  if (one.is == standing::in && staying == 1) return {refusal::last_node};
  if (one.is == standing::in && staying == 3 && all.voters != 1 && !is_forced) return {refusal::unsafe};
  one.is = standing::leaving;
  return {};
}

verdict change_node(node_registry& all, const command& what) {
  const auto found = all.nodes.find(what.number);
  if (found == all.nodes.end())
    return {what.number != 0 && all.is_retired(what.number) ? refusal::none : refusal::unknown};
  auto& one = found->second;
  switch (what.what) {
    case command::kind::announce:
      if (what.at.version > one.at.version) one.at = what.at;
      if (one.is == standing::joining) one.is = standing::in;
      return {};
    case command::kind::leave: return leave(all, one, what.is_forced);
    case command::kind::release:
      if (one.is == standing::leaving || one.is == standing::joining) one.is = standing::released;
      return {};
    case command::kind::forget:
      if (one.is == standing::released) all.nodes.erase(found);
      return {};
    case command::kind::settle: one.replaces = 0; return {};
    default: return {refusal::malformed};
  }
}

verdict change(node_registry& all, const command& what) {
  switch (what.what) {
    case command::kind::invite: return invite(all, what);
    case command::kind::admit: return admit(all, what);
    case command::kind::set_voters:
      if (what.number > 5 || (what.number != 0 && what.number % 2 == 0)) return {refusal::malformed};
      all.voters = what.number;
      return {};
    case command::kind::set_client_tls:
      all.has_client_tls = what.number != 0;
      all.client_hosts = all.has_client_tls ? what.key : "";
      return {};
    case command::kind::revoke: {
      const auto is_theirs = [&](const auto& one) { return one.second.name == what.terms.name; };
      return {all.persons.erase(what.terms.name) + std::erase_if(all.invitations, is_theirs) > 0
                  ? refusal::none
                  : refusal::unknown};
    }
    default: return change_node(all, what);
  }
}

}  // namespace

void node_registry::found(node_registry with) {
  if (revision != 0 || with.nodes.empty()) return;
  *this = std::move(with);
  ++revision;
  highest = std::max(highest, nodes.rbegin()->first);
}

verdict node_registry::apply(const command& what) {
  if (revision == 0) return {refusal::not_founded};
  const auto before = *this;
  const auto made = change(*this, what);
  if (*this != before) ++revision;
  return made;
}

void node_registry::take_in(const node_registry& other) {
  const auto earlier = other.revision > revision ? std::exchange(*this, other) : other;
  for (auto& [number, one] : nodes)
    if (const auto said = earlier.nodes.find(number);
        said != earlier.nodes.end() && said->second.at.version > one.at.version)
      one.at = said->second.at;
}

bool node_registry::has_ended(std::uint32_t node) const {
  const auto found = nodes.find(node);
  return found == nodes.end() ? is_retired(node) : found->second.is == standing::released;
}

std::uint32_t node_registry::node_with(const std::string& key) const {
  const auto found = std::ranges::find(nodes, key, [](const auto& one) { return one.second.key; });
  return key.empty() || found == nodes.end() ? 0 : found->first;
}

const invitation* node_registry::invitation_for(const std::string& token, std::int64_t now_ms) const {
  const auto found = invitations.find(token);
  return found == invitations.end() || found->second.ends_ms <= now_ms ? nullptr : &found->second;
}

}  // namespace bulwark::enrolment
