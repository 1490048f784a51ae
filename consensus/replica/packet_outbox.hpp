// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/consensus/core/codec.hpp"
#include "bulwark/consensus/core/ids.hpp"
#include "bulwark/consensus/core/messages.hpp"

namespace bulwark::consensus {

/// Gathers the messages of one turn into one packet of frames per peer. `Sink` is called as sink(node_id,
/// std::string packet).
///
/// A peer whose latest vote came when the others had decided is spare: it is asked for votes only once in
/// four `spare_pause`, so that it wakes and syncs once for many; or when the others have left a question
/// undecided for one. To the protocol that is a slower network. Each such packet is a race, so whoever is
/// quicker takes the place of the other.
class packet_outbox {
 public:
  packet_outbox(group_id group, std::size_t packet_bytes, duration spare_pause)
      : group_{group}, packet_bytes_{packet_bytes}, spare_pause_{spare_pause} {}

  /// Adds a message; a packet that is large enough goes out at once.
  template <class Sink>
  void add(const envelope& what, Sink&& sink) {
    auto& to = peers_[what.to];
    encode(group_, what, to.packet);
    if (auto vote = vote_asked_by(what.what))
      to.questions.push_back({*std::move(vote), instant::max()});
    else if (!std::holds_alternative<chosen_up_to>(what.what))
      to.due = {};
    if (to.packet.size() >= packet_bytes_) sink(what.to, to.take());
  }

  /// `is_awaited`: see replica::awaits().
  void heard(const envelope& what, bool is_awaited, instant now) {
    const auto from = peers_.find(what.from);
    if (from == peers_.end()) return;
    if (is_one_of<accepted, confirmed>(what.what)) from->second.is_spare = !is_awaited;
    if (is_one_of<forward, vouch>(what.what)) from->second.has_clients_until = now + 50 * spare_pause_;
  }

  /// Returns when the next is due of what it holds back. `awaits`: see replica::awaits().
  template <class Awaits, class Sink>
  instant flush(instant now, const Awaits& awaits, Sink&& sink) {
    auto next = instant::max();
    for (auto& [peer, to] : peers_) {
      if (to.packet.empty()) continue;
      const auto due = to.is_spare && now >= to.has_clients_until ? held_until(to, now, awaits) : now;
      if (now < due) {
        next = std::min(next, due);
      } else {
        to.due = now + 4 * spare_pause_;
        sink(peer, to.take());
      }
    }
    return next;
  }

 private:
  struct question {
    message vote;
    instant due;  ///< instant::max() until the end of its turn
  };

  struct waiting {
    std::string packet;
    std::vector<question> questions;  ///< in the packet, but for those that are known to be decided
    bool is_spare = false;
    instant due{};
    instant has_clients_until{};  ///< who wait until it has applied the log

    std::string take() {
      questions.clear();
      return std::exchange(packet, {});
    }
  };

  template <class Awaits>
  instant held_until(waiting& to, instant now, const Awaits& awaits) const {
    std::erase_if(to.questions, [&](const question& one) { return !awaits(one.vote); });
    for (auto& one : to.questions) one.due = std::min(one.due, now + spare_pause_);
    return to.questions.empty() ? to.due : std::min(to.due, to.questions.front().due);
  }

  template <class... Kinds>
  static bool is_one_of(const message& what) {
    return (std::holds_alternative<Kinds>(what) || ...);
  }

  static std::optional<message> vote_asked_by(const message& what) {
    if (const auto* run = std::get_if<accept>(&what))
      return accepted{run->under, run->first, slot{number(run->first) + run->values.size() - 1}};
    if (const auto* asked = std::get_if<confirm>(&what)) return confirmed{asked->under, asked->round};
    return std::nullopt;
  }

  const group_id group_;
  const std::size_t packet_bytes_;
  const duration spare_pause_;
  std::map<node_id, waiting> peers_;
};

}  // namespace bulwark::consensus
