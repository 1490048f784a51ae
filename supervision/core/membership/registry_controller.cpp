// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/supervision/core/registry_controller.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace bulwark::enrolment {

namespace {

bool has_node(const std::vector<std::uint32_t>& nodes, std::uint32_t node) {
  return std::ranges::contains(nodes, node);
}

controller_step submit_step(command::kind kind, std::uint32_t node) {
  return {.node = node, .told = {.what = kind, .number = node}};
}

}  // namespace

bool registry_controller::has_been(std::uint32_t node, health state, duration length) const {
  const auto found = seen_.find(node);
  return found != seen_.end() && found->second.state == state && found->second.elapsed >= length;
}

std::optional<controller_step> registry_controller::next(const node_registry& registry,
                                                         const voter_keeper::situation& group,
                                                         std::uint32_t leader, instant now) {
  std::erase_if(seen_, [&](const auto& entry) { return !registry.nodes.contains(entry.first); });
  for (const auto& [node, enrolled] : registry.nodes) {
    auto state = health::down;
    if (node == leader) {
      state = health::up;
    } else if (group.nodes.contains(node)) {
      state = group.nodes.at(node);
    }
    auto& seen = seen_.try_emplace(node, seen_node{state, now}).first->second;
    seen = seen.state == state ? seen_node{state, seen.since, now - seen.since} : seen_node{state, now};
  }
  for (const auto node : group.learners)
    if (registry.is_retired(node)) return controller_step{controller_step::kind::take_out, node};
  for (const auto& [node, enrolled] : registry.nodes)
    if (auto step = step_for(node, registry, group)) return step;
  auto chosen = choose_voters(registry, group, leader);
  if (chosen.empty() || chosen == group.voters) return std::nullopt;
  if (!has_node(chosen, leader)) {
    for (const auto node : chosen)
      if (has_node(group.voters, node) && has_been(node, health::up, {}))
        return controller_step{controller_step::kind::hand_over, node};
    // Only a voter can take over, and a leader cannot give up its vote.
    chosen.insert(std::ranges::upper_bound(chosen, leader), leader);
  }
  return controller_step{.what = controller_step::kind::assign, .voters = std::move(chosen)};
}

std::optional<controller_step> registry_controller::step_for(std::uint32_t node,
                                                             const node_registry& registry,
                                                             const voter_keeper::situation& group) const {
  const auto& enrolled = registry.nodes.at(node);
  const bool is_learner = has_node(group.learners, node);
  const bool is_voter = has_node(group.voters, node);
  if (enrolled.is >= standing::leaving) {
    if (is_voter) return std::nullopt;
    if (enrolled.is == standing::leaving && has_node(needed_, node)) return std::nullopt;
    if (enrolled.is == standing::leaving) return submit_step(command::kind::release, node);
    if (!has_been(node, health::down, {})) return std::nullopt;
    return is_learner ? controller_step{controller_step::kind::take_out, node}
                      : submit_step(command::kind::forget, node);
  }
  // Operators may have left some of the founding nodes out of the group on purpose.
  if (!is_learner && !is_voter && (registry.voters != 0 || !enrolled.key.empty()))
    return controller_step{controller_step::kind::take_in, node};
  if (enrolled.is == standing::joining && down_timeout_ > duration{} &&
      has_been(node, health::down, 10 * down_timeout_))
    return submit_step(command::kind::release, node);
  if (enrolled.is != standing::in || enrolled.replaces == 0 || !has_been(node, health::up, settling_time))
    return std::nullopt;
  const bool is_due = has_been(enrolled.replaces, health::down, {}) &&
                      registry.nodes.at(enrolled.replaces).is < standing::leaving;
  auto step = is_due ? submit_step(command::kind::leave, enrolled.replaces)
                     : submit_step(command::kind::settle, node);
  step.told.is_forced = true;  // The replacement takes the place of the leaving node.
  return step;
}

std::vector<std::uint32_t> registry_controller::choose_voters(const node_registry& registry,
                                                              const voter_keeper::situation& group,
                                                              std::uint32_t leader) const {
  std::vector<std::uint32_t> eligible;
  std::size_t staying = 0, staying_voters = 0, settling = 0;
  for (const auto& [node, enrolled] : registry.nodes) {
    if (enrolled.is == standing::joining && has_been(node, health::up, {})) ++settling;
    if (enrolled.is != standing::in) continue;
    const bool is_voter = has_node(group.voters, node);
    ++staying;
    if (is_voter) ++staying_voters;
    if (is_voter || (has_node(group.learners, node) && has_been(node, health::up, settling_time)))
      eligible.push_back(node);
    else if (has_been(node, health::up, {}))
      ++settling;
  }
  if (eligible.empty()) return {};
  const bool is_manual = registry.voters == 0;
  const auto odd_up_to = [&](std::size_t limit) {
    return std::min<std::size_t>(registry.voters, (limit - 1) | 1);
  };
  const auto count = is_manual ? std::max<std::size_t>(staying_voters, 1) : odd_up_to(eligible.size());
  const bool shrinks = count < group.voters.size();
  if (!is_manual && shrinks && odd_up_to(eligible.size() + settling) > count) return {};
  // The group does not shrink to one voter while a third node may still become eligible.
  if (!is_manual && shrinks && count == 1 && odd_up_to(staying) > 1) return {};
  std::map<std::string, std::size_t> in_zone;
  const auto rank = [&](std::uint32_t node) {
    const bool is_voter = has_node(group.voters, node);
    const bool is_lost = has_been(node, health::down, shrinks ? duration{} : down_timeout_) &&
                         (shrinks || down_timeout_ > duration{});
    return std::tuple{is_manual && !is_voter, is_lost,   in_zone[registry.nodes.at(node).at.zone],
                      node != leader,         !is_voter, node};
  };
  for (auto next = eligible.begin(); std::cmp_less(next - eligible.begin(), count); ++next) {
    std::iter_swap(next, std::ranges::min_element(next, eligible.end(), {}, rank));
    ++in_zone[registry.nodes.at(*next).at.zone];
  }
  eligible.resize(count);
  std::ranges::sort(eligible);
  return eligible;
}

}  // namespace bulwark::enrolment
