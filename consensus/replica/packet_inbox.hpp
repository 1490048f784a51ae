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

/// Decodes packets into the messages for one replica. Invalid packets and messages are dropped and counted,
/// with at most one warning per second.
class packet_inbox {
 public:
  packet_inbox(group_id group, node_id self) : group_{group}, self_{self} {}

  /// `Sink` is called as sink(envelope&).
  template <class Sink>
  void unpack(const peer_packet& packet, instant now, Sink&& sink) {
    std::vector<std::pair<group_id, envelope>> messages;
    if (const auto error = decode_packet(packet.bytes, messages); !error.empty()) return drop(error, now);
    for (auto& [group, decoded] : messages) {
      if (group != group_ || number(decoded.from) != packet.peer || decoded.to != self_)
        drop("a message has the wrong group, sender or recipient", now);
      else
        sink(decoded);
    }
  }

 private:
  void drop(const std::string& reason, instant now);

  const group_id group_;
  const node_id self_;
  std::uint64_t dropped_ = 0;
  instant last_warning_at_{};
};

}  // namespace bulwark::consensus
