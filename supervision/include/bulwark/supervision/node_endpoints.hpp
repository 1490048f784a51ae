// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "bulwark/actors/remote_gate.hpp"
#include "bulwark/supervision/services.hpp"

namespace bulwark {

namespace wire {
struct service_at;
}

/// Makes actors reachable by node and name. Unlike published services, they need no quorum, are never fenced,
/// and stay reachable while their node drains. It is thread-safe. This header is internal and is not
/// installed.
class node_endpoints : public std::enable_shared_from_this<node_endpoints> {
 public:
  /// Lets other nodes reach the actor. The first offer of a name counts.
  void offer(const std::string& name, const caf::actor& receiver);

  /// Returns a gate to the endpoint, or null unless seek_endpoint() has found it over the current connection.
  [[nodiscard]] caf::actor find(std::uint32_t node, const std::string& name) const;

  /// Fails requests that have not been answered in time. The user of the gates must call this periodically.
  void expire(instant now) const;

  // The services actor calls these.
  [[nodiscard]] caf::actor fence_of(const std::string& name) const;
  void add(const wire::service_at& found, remote_gate_options options);
  void lose(std::uint32_t node);
  void close();

 private:
  using gate_table = std::map<std::pair<std::uint32_t, std::string>, caf::actor>;

  [[nodiscard]] gate_table gates() const;
  void forget(caf::actor_id gate);

  mutable std::mutex mutex_;
  std::map<std::string, caf::actor> fences_;
  gate_table gates_;
  bool is_closed_ = false;
};

[[nodiscard]] std::shared_ptr<node_endpoints> endpoints_of(const services& names);

/// Asks a peer for an endpoint that has not been found yet. Peers without it, and earlier releases, do not
/// answer.
void seek_endpoint(const services& names, std::uint32_t node, const std::string& name);

}  // namespace bulwark
