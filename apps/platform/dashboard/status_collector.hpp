// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <caf/fwd.hpp>
#include <functional>
#include <memory>

#include "bulwark/actors/link.hpp"
#include "node/control.hpp"

namespace bulwark::node {

struct collector_options {
  control_options node;
  caf::actor control;  ///< stable reference
  std::shared_ptr<const peer_directory> peers;
  std::string host;            ///< as other nodes know this one
  duration patience{};         ///< for the answer of another node
  std::function<void()> stop;  ///< drains the node, which then stays down
  /// The store shares the channel of the lookout. The first returns whether a packet was meant for it.
  std::function<bool(std::uint32_t peer, std::string_view packet)> offer_packet{};
  std::function<void(std::uint32_t peer, bool is_up)> on_link{};
};

/// Spawns the actor that looks at the whole cluster for the page, and does nothing while nobody asks. It
/// answers a json_parcel with one; docs/control-sockets.md#the-page has the fields. The lookouts of other
/// nodes are asked over the links, so it needs no leader and no quorum.
[[nodiscard]] caf::actor spawn_status_collector(caf::actor_system& system, collector_options options);

}  // namespace bulwark::node
