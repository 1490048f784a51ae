// SPDX-License-Identifier: BSD-3-Clause
// Who else is there: the envoys of other nodes, who uses what of whom, what is thought of those, and who
// hears of the group.
#include <algorithm>
#include <utility>

#include "services_messages.hpp"
#include "services_state.hpp"

namespace bulwark {

void services_state::meet(std::uint32_t peer, const caf::actor& envoy) {
  const std::lock_guard guard{mutex_};
  if (closed_) return;
  envoys_[peer] = envoy;
  let_go_by_.erase(peer);
}

bool services_state::part_from(std::uint32_t peer) {
  caf::actor last;  // released after the lock
  const std::lock_guard guard{mutex_};
  const auto found = envoys_.find(peer);
  if (found == envoys_.end()) return false;
  last = std::move(found->second);
  envoys_.erase(found);
  return true;
}

caf::actor services_state::envoy_of(std::uint32_t peer) const {
  const std::lock_guard guard{mutex_};
  const auto found = envoys_.find(peer);
  return found == envoys_.end() ? caf::actor{} : found->second;
}

std::vector<std::uint32_t> services_state::peers() const {
  const std::lock_guard guard{mutex_};
  std::vector<std::uint32_t> all;
  for (const auto& [peer, envoy] : envoys_) all.push_back(peer);
  return all;
}

/// Nothing is shown to anybody any more, so a node that uses nothing has done so for good.
void services_state::ask_users() const {
  {
    const std::lock_guard guard{mutex_};
    if (!retired_ || !serving_.empty()) return;
  }
  for (const auto& one : users()) caf::anon_send(one, wire::use_wanted{options_.self});
}

void services_state::tell_use(std::uint32_t node) const {
  const auto peer = envoy_of(node);
  if (!peer) return;
  const auto gates = all_gates();
  const bool is_used = gates_left_.any_to(node) || std::ranges::any_of(gates, [node](const auto& one) {
                         return one.second.owner.node == node;
                       });
  caf::anon_send(peer, wire::use_at{options_.self, is_used});
}

void services_state::let_go_by(std::uint32_t node) {
  const std::lock_guard guard{mutex_};
  if (serving_.empty()) let_go_by_.insert(node);
}

std::vector<caf::actor> services_state::users() const {
  const std::lock_guard guard{mutex_};
  std::vector<caf::actor> all;
  for (const auto& [peer, envoy] : envoys_)
    if (!let_go_by_.contains(peer)) all.push_back(envoy);
  return all;
}

bool services_state::is_used() const { return !users().empty(); }

void services_state::set_anomalous(std::uint32_t node, bool on) {
  {
    const std::lock_guard guard{mutex_};
    if (closed_ || anomalous_.contains(node) == on) return;
    if (on)
      anomalous_.insert(node);
    else
      anomalous_.erase(node);
  }
  look();
}

bool services_state::is_anomalous(std::uint32_t node) const {
  const std::lock_guard guard{mutex_};
  return anomalous_.contains(node);
}

void services_state::listen(const caf::actor& who) {
  const std::lock_guard guard{mutex_};
  listeners_.push_back(who.address());
}

void services_state::unlisten(const caf::actor_addr& who) {
  const std::lock_guard guard{mutex_};
  std::erase(listeners_, who);
}

std::vector<caf::actor> services_state::listeners() const {
  const std::lock_guard guard{mutex_};
  std::vector<caf::actor> all;
  for (const auto& one : listeners_)
    if (auto who = caf::actor_cast<caf::actor>(one)) all.push_back(std::move(who));
  return all;
}

}  // namespace bulwark
