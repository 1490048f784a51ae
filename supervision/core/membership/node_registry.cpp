// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/supervision/core/node_registry.hpp"

#include <algorithm>
#include <utility>

namespace bulwark::enrolment {

namespace {

verdict invite(node_registry& registry, const command& request) {
  if (request.terms.uses == 0 || request.terms.may == right::none) return {refusal::malformed};
  if (request.terms.replaces != 0 && !registry.nodes.contains(request.terms.replaces))
    return {refusal::unknown};
  std::erase_if(registry.invitations,
                [&](const auto& entry) { return entry.second.ends_ms <= request.now_ms; });
  if (registry.invitations.size() >= node_registry::invitations_max &&
      !registry.invitations.contains(request.token))
    return {refusal::full};
  registry.invitations.emplace(request.token, request.terms);
  return {};
}

verdict admit_node(node_registry& registry, const command& request, std::uint32_t replaces) {
  for (const auto& [number, enrolled] : registry.nodes)
    if (enrolled.at.address == request.at.address && number != replaces)
      return {refusal::address_taken, number};
  if (registry.nodes.size() >= node_registry::nodes_max) return {refusal::full};
  registry.nodes[++registry.highest] = {
      {0, request.at.address, request.at.zone}, request.key, standing::joining, replaces};
  return {refusal::none, registry.highest};
}

verdict admit(node_registry& registry, const command& request) {
  const bool is_node = !request.at.address.empty();
  if (request.key.empty()) return {refusal::malformed};
  if (const auto known = registry.node_with(request.key); is_node && known != 0)
    return {refusal::none, known};
  const auto* terms = registry.invitation_for(request.token, request.now_ms);
  if (!terms || is_node != (terms->may == right::node)) {
    const auto has_key = [&](const auto& entry) { return entry.second.key == request.key; };
    return {!is_node && std::ranges::any_of(registry.persons, has_key) ? refusal::none
                                                                       : refusal::no_such_token};
  }
  verdict result;
  if (is_node)
    result = admit_node(registry, request, terms->replaces);
  else if (registry.persons.size() >= node_registry::persons_max && !registry.persons.contains(terms->name))
    result = {refusal::full};
  else
    registry.persons[terms->name] = {request.key, terms->may};
  if (result.why == refusal::none && --registry.invitations.at(request.token).uses == 0)
    registry.invitations.erase(request.token);
  return result;
}

verdict leave(node_registry& registry, enrolled_node& enrolled, bool is_forced) {
  if (enrolled.is >= standing::leaving) return {};
  const auto staying =
      std::ranges::count(registry.nodes, standing::in, [](const auto& entry) { return entry.second.is; });
  if (enrolled.is == standing::in && staying == 1) return {refusal::last_node};
  if (enrolled.is == standing::in && staying == 3 && registry.voters != 1 && !is_forced)
    return {refusal::unsafe};
  enrolled.is = standing::leaving;
  return {};
}

verdict change_node(node_registry& registry, const command& request) {
  const auto found = registry.nodes.find(request.number);
  if (found == registry.nodes.end())
    return {request.number != 0 && registry.is_retired(request.number) ? refusal::none : refusal::unknown};
  auto& enrolled = found->second;
  switch (request.what) {
    case command::kind::announce:
      if (request.at.version > enrolled.at.version) enrolled.at = request.at;
      if (enrolled.is == standing::joining) enrolled.is = standing::in;
      return {};
    case command::kind::leave: return leave(registry, enrolled, request.is_forced);
    case command::kind::stay:
      if (enrolled.is == standing::leaving)
        enrolled.is = enrolled.at.version > 0 ? standing::in : standing::joining;
      return {};
    case command::kind::release:
      if (enrolled.is == standing::leaving || enrolled.is == standing::joining)
        enrolled.is = standing::released;
      return {};
    case command::kind::forget:
      if (enrolled.is == standing::released) registry.nodes.erase(found);
      return {};
    case command::kind::settle: enrolled.replaces = 0; return {};
    default: return {refusal::malformed};
  }
}

verdict change(node_registry& registry, const command& request) {
  switch (request.what) {
    case command::kind::invite: return invite(registry, request);
    case command::kind::admit: return admit(registry, request);
    case command::kind::set_voters:
      if (request.number > 5 || (request.number != 0 && request.number % 2 == 0)) return {refusal::malformed};
      registry.voters = request.number;
      return {};
    case command::kind::set_client_tls:
      registry.has_client_tls = request.number != 0;
      registry.client_hosts = registry.has_client_tls ? request.key : "";
      return {};
    case command::kind::revoke: {
      const auto is_for_user = [&](const auto& entry) { return entry.second.name == request.terms.name; };
      const auto removed =
          registry.persons.erase(request.terms.name) + std::erase_if(registry.invitations, is_for_user);
      return {removed > 0 ? refusal::none : refusal::unknown};
    }
    default: return change_node(registry, request);
  }
}

}  // namespace

void node_registry::found(node_registry initial) {
  if (revision != 0 || initial.nodes.empty()) return;
  *this = std::move(initial);
  ++revision;
  highest = std::max(highest, nodes.rbegin()->first);
}

verdict node_registry::apply(const command& request) {
  if (revision == 0) return {refusal::not_founded};
  const auto before = *this;
  const auto result = change(*this, request);
  if (*this != before) ++revision;
  return result;
}

void node_registry::take_in(const node_registry& other) {
  const auto earlier = other.revision > revision ? std::exchange(*this, other) : other;
  for (auto& [number, enrolled] : nodes)
    if (const auto previous = earlier.nodes.find(number);
        previous != earlier.nodes.end() && previous->second.at.version > enrolled.at.version)
      enrolled.at = previous->second.at;
}

bool node_registry::has_ended(std::uint32_t node) const {
  const auto found = nodes.find(node);
  return found == nodes.end() ? is_retired(node) : found->second.is == standing::released;
}

std::uint32_t node_registry::node_with(const std::string& key) const {
  const auto found = std::ranges::find(nodes, key, [](const auto& entry) { return entry.second.key; });
  return key.empty() || found == nodes.end() ? 0 : found->first;
}

const invitation* node_registry::invitation_for(const std::string& token, std::int64_t now_ms) const {
  const auto found = invitations.find(token);
  return found == invitations.end() || found->second.ends_ms <= now_ms ? nullptr : &found->second;
}

}  // namespace bulwark::enrolment
