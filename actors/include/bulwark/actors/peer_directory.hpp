// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <caf/actor.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "bulwark/actors/core/peer_address.hpp"
#include "bulwark/actors/last_heard.hpp"

namespace bulwark {

struct peer_list {
  std::map<std::uint32_t, peer_address> addresses{};
  std::map<std::uint32_t, caf::actor> links{};  ///< The handles are stable references.
  hearings heard{};
};

/// Holds the peers of a node, which may join, leave and change their addresses. It is thread-safe with a
/// single writer.
class peer_directory {
 public:
  explicit peer_directory(peer_list initial) { set(std::move(initial)); }

  /// Returns the same pointer until the list changes.
  [[nodiscard]] std::shared_ptr<const peer_list> latest() const { return latest_.load(); }
  void set(peer_list next) { latest_.store(std::make_shared<const peer_list>(std::move(next))); }

  /// Returns null if the node is not a peer.
  [[nodiscard]] caf::actor link_to(std::uint32_t peer) const {
    const auto peers = latest();
    const auto found = peers->links.find(peer);
    return found == peers->links.end() ? caf::actor{} : found->second;
  }

 private:
  std::atomic<std::shared_ptr<const peer_list>> latest_;
};
using peer_book = peer_directory;  ///< Release 0.2.0 used this name.

/// Notifies a connector that its peer_directory has changed.
struct peers_changed {};

}  // namespace bulwark

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::peers_changed)
