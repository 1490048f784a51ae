// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "bulwark/actors/messages.hpp"
#include "bulwark/consensus/core/codec.hpp"

namespace bulwark::consensus {

/// Collects frames for one peer, and keeps track of those that are urgent.
class packet_builder {
 public:
  void add(group_id group, const envelope& outgoing) {
    const auto begin = frames_.size();
    encode(group, outgoing, frames_);
    if (is_urgent(outgoing.what)) urgent_frames_.append(frames_, begin);
  }

  void add(peer_packet packet) {
    urgent_frames_ += packet.is_urgent ? packet.bytes : packet.urgent_copy;
    if (frames_.empty()) {
      frames_ = std::move(packet.bytes);
    } else {
      frames_ += packet.bytes;
    }
  }

  [[nodiscard]] std::size_t size() const { return frames_.size(); }
  [[nodiscard]] bool empty() const { return frames_.empty(); }

  [[nodiscard]] peer_packet take(node_id peer, std::uint8_t channel) {
    peer_packet packet{number(peer), channel, std::exchange(frames_, {})};
    packet.is_urgent = urgent_frames_.size() == packet.bytes.size();
    if (!packet.is_urgent) packet.urgent_copy = urgent_frames_;
    urgent_frames_.clear();
    return packet;
  }

 private:
  std::string frames_;
  std::string urgent_frames_;
};

}  // namespace bulwark::consensus
