// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <caf/actor_system.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/scribe.hpp>
#include <functional>
#include <string>

#include "bulwark/actors/core/peer_address.hpp"
#include "bulwark/actors/core/time.hpp"

namespace bulwark {

/// The result of dialling in a simulated network.
struct simulated_dial {
  std::string problem{};  ///< This is empty on success.
  caf::io::scribe_ptr connection{};
  std::function<void()> shut_down{};
};

/// Replaces TCP between the nodes of a test cluster. The multiplexer of a simulated node implements it.
class simulated_transport {
 public:
  virtual ~simulated_transport() = default;

  /// Accepts connections from now on, and offers them the connector.
  virtual void listen(const caf::actor& connector, std::uint16_t port) = 0;
  virtual void dial(const peer_address& address, duration timeout,
                    std::function<void(simulated_dial)> on_result) = 0;
};

/// Returns null if the system uses real sockets.
[[nodiscard]] inline simulated_transport* simulated_transport_of(caf::actor_system& system) {
  if (!system.has_middleman()) return nullptr;
  return dynamic_cast<simulated_transport*>(&system.middleman().backend());
}

}  // namespace bulwark
