// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <variant>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/consensus/core/codec.hpp"
#include "bulwark/consensus/core/ids.hpp"
#include "bulwark/consensus/core/messages.hpp"

namespace bulwark::consensus {

/// Gathers the messages of one turn into one packet of frames per peer. `Sink` is called as sink(node_id,
/// std::string packet).
///
/// A peer whose latest vote came when the others had decided is spare: it is asked for votes only once in
/// `spare_pause`, so that it wakes and syncs once for many. To the protocol that is a slower network. Each
/// such packet is a race, so whoever is quicker takes the place of the other.
class packet_outbox {
 public:
  packet_outbox(group_id group, std::size_t packet_bytes, duration spare_pause)
      : group_{group}, packet_bytes_{packet_bytes}, spare_pause_{spare_pause} {}

  /// Adds a message; a packet that is large enough goes out at once.
  template <class Sink>
  void add(const envelope& what, Sink&& sink) {
    auto& to = peers_[what.to];
    encode(group_, what, to.packet);
    if (!may_wait(what.what)) to.due = {};
    if (to.packet.size() >= packet_bytes_) sink(what.to, std::exchange(to.packet, {}));
  }

  /// `is_awaited`: see replica::awaits().
  void heard(const envelope& what, bool is_awaited, instant now) {
    const auto from = peers_.find(what.from);
    if (from == peers_.end()) return;
    if (is_one_of<accepted, confirmed>(what.what)) from->second.is_spare = !is_awaited;
    if (is_one_of<forward, vouch>(what.what)) from->second.has_clients_until = now + 50 * spare_pause_;
  }

  /// Returns when the next is due of what it holds back.
  template <class Sink>
  instant flush(instant now, Sink&& sink) {
    auto next = instant::max();
    for (auto& [peer, to] : peers_) {
      if (to.packet.empty()) continue;
      if (to.is_spare && now < to.due && now >= to.has_clients_until) {
        next = std::min(next, to.due);
      } else {
        to.due = now + spare_pause_;
        sink(peer, std::exchange(to.packet, {}));
      }
    }
    return next;
  }

 private:
  struct waiting {
    std::string packet;
    bool is_spare = false;
    instant due{};
    instant has_clients_until{};  ///< who wait until it has applied the log
  };

  template <class... Kinds>
  static bool is_one_of(const message& what) {
    return (std::holds_alternative<Kinds>(what) || ...);
  }

  /// Writes of many clients share a sync as it is, and are better off with whoever is quickest each time.
  static bool may_wait(const message& what) {
    if (const auto* run = std::get_if<accept>(&what))
      return run->values.size() == 1 && run->values.front().commands.size() == 1;
    return is_one_of<confirm, chosen_up_to>(what);
  }

  const group_id group_;
  const std::size_t packet_bytes_;
  const duration spare_pause_;
  std::map<node_id, waiting> peers_;
};

}  // namespace bulwark::consensus
