// SPDX-License-Identifier: BSD-3-Clause
#include "services_orphans.hpp"

#include <algorithm>
#include <chrono>

namespace bulwark {

namespace {

/// So long what starts a distributed child may be away: a supervisor restarts it.
constexpr duration adoption = std::chrono::seconds{2};
/// So long nobody may run it before it is forgotten. Who declares it then has it tried on all nodes anew.
constexpr duration memory = std::chrono::minutes{1};

/// What the group shows no effect of is said again.
constexpr duration say_again = std::chrono::milliseconds{500};

/// A child that is placed elsewhere is no business of this node, unless it holds the name.
bool is_given(const placed_child& placed, node_life life) { return placed.at == life || placed.at.node == 0; }

/// Under which this node has the child; 0 if it has not.
std::uint64_t token_held(const std::string& child, const membership_group& group, node_life life) {
  const auto* held = group.names().whereis(placement::child_name(child));
  return held && held->owner == life ? held->token : 0;
}

/// One is enough to have a child forgotten; more would only fill the log.
bool is_first(const membership& nodes, node_life life) {
  const auto first = std::ranges::find_if(nodes.all(), [](const auto& one) { return one.second.is_live(); });
  return first != nodes.all().end() && first->second.life == life;
}

}  // namespace

services_orphans::orphan::orphan(instant now, placing::place child)
    : due{now + adoption}, forgotten_from{now + memory}, word{std::move(child), say_again} {}

void services_orphans::look(const membership_group& group, node_life life, instant now, const teller& tell) {
  const auto& children = group.children().all();
  std::erase_if(orphans_, [&](const auto& one) {
    const auto found = children.find(one.first);
    return found == children.end() || !is_orphan(one.first, found->second, group, life);
  });
  for (const auto& [child, placed] : children) {
    if (!is_orphan(child, placed, group, life)) continue;
    const auto [found, is_new] = orphans_.try_emplace(child, now, placing::place{child});
    auto& one = found->second;
    if (is_new) await_end_of_tree(child, one);
    if (now < one.due || one.tree) continue;
    if (!placement::is_over(placed, group.nodes())) one.forgotten_from = now + memory;
    // Before it is declined, as nobody else could claim a name that a live node holds.
    const auto token = token_held(child, group, life);
    if (token != 0 && now >= one.next_release) {
      one.next_release = now + say_again;
      tell(names::command{names::release{placement::child_name(child), token}});
    }
    if (!is_given(placed, life)) continue;
    auto seen = placement_word::look(group, child, life);
    seen.is_over = now >= one.forgotten_from && is_first(group.nodes(), life);
    if (const auto what = one.word.due(seen, false, now)) tell(*what);
  }
}

bool services_orphans::is_orphan(const std::string& child, const placed_child& placed,
                                 const membership_group& group, node_life life) const {
  return !state_.has_keeper(child) && (is_given(placed, life) || token_held(child, group, life) != 0);
}

/// What was started under the name may still run, whoever started it.
void services_orphans::await_end_of_tree(const std::string& child, orphan& one) {
  const auto tree = state_.last_tree(child);
  if (!tree) return;
  one.tree = tree.address();
  self_.monitor(tree);
}

void services_orphans::ended(const caf::actor_addr& who) {
  for (auto& [child, one] : orphans_)
    if (one.tree == who) one.tree = nullptr;
}

}  // namespace bulwark
