// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/supervision/node_endpoints.hpp"

#include "bulwark/actors/message_schemas.hpp"
#include "bulwark/actors/remote_gate.hpp"
#include "bulwark/actors/service_fence.hpp"
#include "services/services_messages.hpp"
#include "services/services_state.hpp"

namespace bulwark {

void node_endpoints::offer(const std::string& name, const caf::actor& receiver) {
  const std::lock_guard guard{mutex_};
  if (!is_closed_ && !fences_.contains(name))
    fences_[name] = make_service_fence(receiver->home_system(), receiver);
}

caf::actor node_endpoints::fence_of(const std::string& name) const {
  const std::lock_guard guard{mutex_};
  const auto found = fences_.find(name);
  return found == fences_.end() ? caf::actor{} : found->second;
}

caf::actor node_endpoints::find(std::uint32_t node, const std::string& name) const {
  const std::lock_guard guard{mutex_};
  const auto found = gates_.find({node, name});
  return found == gates_.end() ? caf::actor{} : found->second;
}

node_endpoints::gate_table node_endpoints::gates() const {
  const std::lock_guard guard{mutex_};
  return gates_;
}

void node_endpoints::add(const wire::service_at& found, remote_gate_options options) {
  options.attaches_schemas = found.schemas != message_schemas_fingerprint();
  options.attaches_traces = true;
  const auto gate = make_remote_gate(found.service->home_system(), found.service, options);
  std::unique_lock guard{mutex_};
  const bool is_added = !is_closed_ && gates_.try_emplace({found.node, found.name}, gate).second;
  guard.unlock();
  if (!is_added) return shut(gate);
  gate->attach_functor([weak = weak_from_this(), id = gate.id()] {
    if (const auto self = weak.lock()) self->forget(id);
  });
}

void node_endpoints::forget(caf::actor_id gate) {
  const auto keep_alive = gates();  // The last handle of a gate must not be released under the lock.
  const std::lock_guard guard{mutex_};
  std::erase_if(gates_, [gate](const auto& entry) { return entry.second.id() == gate; });
}

void node_endpoints::expire(instant now) const {
  for (const auto& [address, gate] : gates()) expire_requests(gate, now);
}

void node_endpoints::lose(std::uint32_t node) {
  for (const auto& [address, gate] : gates())
    if (address.first == node) shut(gate);
}

void node_endpoints::close() {
  std::unique_lock guard{mutex_};
  is_closed_ = true;
  const auto fences = std::exchange(fences_, {});
  guard.unlock();
  for (const auto& [name, fence] : fences) end_fence(fence);
  for (const auto& [address, gate] : gates()) shut(gate);
}

std::shared_ptr<node_endpoints> endpoints_of(const services& names) { return names.state()->endpoints(); }

void seek_endpoint(const services& names, std::uint32_t node, const std::string& name) {
  if (endpoints_of(names)->find(node, name)) return;
  if (const auto peer = names.state()->envoy_of(node))
    caf::anon_send(peer, wire::service_wanted{names.node(), name, wire::endpoint_start});
}

}  // namespace bulwark
