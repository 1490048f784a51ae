// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/supervision/core/registry_controller.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace bulwark::enrolment {

namespace {

bool has_node(const std::vector<std::uint32_t>& all, std::uint32_t node) {
  return std::ranges::count(all, node) > 0;
}

controller_step telling(command::kind what, std::uint32_t node) {
  return {.node = node, .told = {.what = what, .number = node}};
}

}  // namespace

bool registry_controller::has_been(std::uint32_t node, health how, duration length) const {
  const auto found = seen_.find(node);
  return found != seen_.end() && found->second.is == how && found->second.so_long >= length;
}

std::optional<controller_step> registry_controller::next(const node_registry& known,
                                                         const voter_keeper::situation& group,
                                                         std::uint32_t leader, instant now) {
  std::erase_if(seen_, [&](const auto& one) { return !known.nodes.contains(one.first); });
  for (const auto& [node, one] : known.nodes) {
    const auto is = node == leader               ? health::up
                    : group.nodes.contains(node) ? group.nodes.at(node)
                                                 : health::down;
    auto& seen = seen_.try_emplace(node, seen_node{is, now}).first->second;
    seen = seen.is == is ? seen_node{is, seen.since, now - seen.since} : seen_node{is, now};
  }
  for (const auto node : group.learners)
    if (known.is_retired(node)) return controller_step{controller_step::kind::take_out, node};
  for (const auto& [node, one] : known.nodes)
    if (auto step = see_to(node, known, group)) return step;
  auto chosen = choose(known, group, leader);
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

std::optional<controller_step> registry_controller::see_to(std::uint32_t node, const node_registry& known,
                                                           const voter_keeper::situation& group) const {
  const auto& one = known.nodes.at(node);
  const bool learns = has_node(group.learners, node);
  const bool votes = has_node(group.voters, node);
  if (one.is >= standing::leaving) {
    if (votes) return std::nullopt;
    if (one.is == standing::leaving) return telling(command::kind::release, node);
    if (!has_been(node, health::down, {})) return std::nullopt;
    return learns ? controller_step{controller_step::kind::take_out, node}
                  : telling(command::kind::forget, node);
  }
  // Of a cluster's first nodes, people may have left some outside on purpose.
  if (!learns && !votes && (known.voters != 0 || !one.key.empty()))
    return controller_step{controller_step::kind::take_in, node};
  if (one.is == standing::joining && patience_ > duration{} && has_been(node, health::down, 10 * patience_))
    return telling(command::kind::release, node);
  if (one.is != standing::in || one.replaces == 0 || !has_been(node, health::up, settling_time))
    return std::nullopt;
  const bool is_due =
      has_been(one.replaces, health::down, {}) && known.nodes.at(one.replaces).is < standing::leaving;
  auto step = is_due ? telling(command::kind::leave, one.replaces) : telling(command::kind::settle, node);
  step.told.is_forced = true;  // one comes for it
  return step;
}

std::vector<std::uint32_t> registry_controller::choose(const node_registry& known,
                                                       const voter_keeper::situation& group,
                                                       std::uint32_t leader) const {
  std::vector<std::uint32_t> able;
  std::size_t staying = 0, staying_voters = 0, settling = 0;
  for (const auto& [node, one] : known.nodes) {
    if (one.is == standing::joining && has_been(node, health::up, {})) ++settling;
    if (one.is != standing::in) continue;
    const bool votes = has_node(group.voters, node);
    ++staying, staying_voters += votes ? 1 : 0;
    if (votes || (has_node(group.learners, node) && has_been(node, health::up, settling_time)))
      able.push_back(node);
    else if (has_been(node, health::up, {}))
      ++settling;
  }
  if (able.empty()) return {};
  const bool by_hand = known.voters == 0;
  const auto odd_up_to = [&](std::size_t most) {
    return std::min<std::size_t>(known.voters, (most - 1) | 1);
  };
  const auto count = by_hand ? std::max<std::size_t>(staying_voters, 1) : odd_up_to(able.size());
  const bool shrinks = count < group.voters.size();
  if (!by_hand && shrinks && odd_up_to(able.size() + settling) > count) return {};
  // It does not fall back to one voter while a third may yet come.
  if (!by_hand && shrinks && count == 1 && odd_up_to(staying) > 1) return {};
  std::map<std::string, std::size_t> in_zone;
  const auto rank = [&](std::uint32_t node) {
    const bool votes = has_node(group.voters, node);
    const bool is_lost =
        has_been(node, health::down, shrinks ? duration{} : patience_) && (shrinks || patience_ > duration{});
    return std::tuple{by_hand && !votes, is_lost, in_zone[known.nodes.at(node).at.zone],
                      node != leader,    !votes,  node};
  };
  for (auto next = able.begin(); std::cmp_less(next - able.begin(), count); ++next) {
    std::iter_swap(next, std::ranges::min_element(next, able.end(), {}, rank));
    ++in_zone[known.nodes.at(*next).at.zone];
  }
  able.resize(count);
  std::ranges::sort(able);
  return able;
}

}  // namespace bulwark::enrolment
