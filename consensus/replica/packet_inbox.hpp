// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/consensus/core/codec.hpp"
#include "bulwark/consensus/core/ids.hpp"
#include "bulwark/consensus/core/messages.hpp"

namespace bulwark::consensus {

/// Takes packets of frames apart into the messages for one replica. What makes no sense is dropped, counted,
/// and told once a second.
class packet_inbox {
 public:
  packet_inbox(group_id group, node_id self) : group_{group}, self_{self} {}

  /// `Sink` is called as sink(envelope&).
  template <class Sink>
  void take(const peer_packet& packet, instant now, Sink&& sink) {
    std::vector<std::pair<group_id, envelope>> messages;
    if (const auto error = decode_packet(packet.bytes, messages); !error.empty()) return drop(error, now);
    for (auto& [group, one] : messages) {
      if (group != group_ || number(one.from) != packet.peer || one.to != self_)
        drop("a message in it is not from or for whom it says", now);
      else
        sink(one);
    }
  }

 private:
  void drop(const std::string& why, instant now);

  const group_id group_;
  const node_id self_;
  std::uint64_t dropped_ = 0;
  instant told_at_{};
};

}  // namespace bulwark::consensus
