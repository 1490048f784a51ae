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
#include "bulwark/actors/link.hpp"
#include "bulwark/consensus/core/ids.hpp"
#include "bulwark/consensus/core/messages.hpp"
#include "packet_builder.hpp"

namespace bulwark::consensus {

/// Batches the messages of one turn into one packet per peer. `Sink` is called as sink(peer_packet).
///
/// A peer is "spare" if its latest vote arrived after the others had already formed a quorum. It receives
/// vote requests only once in 4 * `spare_pause`, so that it wakes up and syncs once for many of them. It
/// receives them earlier if a request stays undecided for one `spare_pause`. To the protocol, this looks like
/// a slower network. Each such packet is a race, in which a faster spare peer replaces a slower peer in the
/// quorum.
class packet_outbox {
 public:
  packet_outbox(group_id group, std::size_t packet_bytes, duration spare_pause)
      : group_{group}, packet_bytes_{packet_bytes}, spare_pause_{spare_pause} {}

  /// Adds a message. A packet that reaches `packet_bytes` is sent immediately.
  template <class Sink>
  void add(const envelope& outgoing, Sink&& sink) {
    auto& buffer = peers_[outgoing.to];
    buffer.packet.add(group_, outgoing);
    if (auto vote = expected_vote(outgoing.what))
      buffer.vote_requests.push_back({*std::move(vote), instant::max()});
    else if (!std::holds_alternative<chosen_up_to>(outgoing.what))
      buffer.due = {};
    if (buffer.packet.size() >= packet_bytes_) sink(buffer.take_packet(outgoing.to));
  }

  /// Records whether the sender is spare and has clients. `is_awaited` is the result of replica::awaits().
  void on_received(const envelope& incoming, bool is_awaited, instant now) {
    const auto sender = peers_.find(incoming.from);
    if (sender == peers_.end()) return;
    if (is_one_of<accepted, confirmed>(incoming.what)) sender->second.is_spare = !is_awaited;
    if (is_one_of<forward, vouch>(incoming.what)) sender->second.has_clients_until = now + 50 * spare_pause_;
  }

  /// Sends the packets that are due and returns when the next delayed one is. `awaits` is replica::awaits().
  template <class Awaits, class Sink>
  instant flush(instant now, const Awaits& awaits, Sink&& sink) {
    auto next = instant::max();
    for (auto& [peer, buffer] : peers_) {
      if (buffer.packet.empty()) continue;
      const auto due =
          buffer.is_spare && now >= buffer.has_clients_until ? held_until(buffer, now, awaits) : now;
      if (now < due) {
        next = std::min(next, due);
      } else {
        buffer.due = now + 4 * spare_pause_;
        sink(buffer.take_packet(peer));
      }
    }
    return next;
  }

 private:
  struct vote_request {
    message vote;
    instant due;  ///< This is instant::max() until the end of the turn that added the request.
  };

  struct peer_buffer {
    packet_builder packet;
    /// These are the requests in the packet that are not known to be decided.
    std::vector<vote_request> vote_requests;
    bool is_spare = false;
    instant due{};
    /// Packets are not delayed before this time, because the peer's clients wait for it to apply the log.
    instant has_clients_until{};

    peer_packet take_packet(node_id peer) {
      vote_requests.clear();
      return packet.take(peer, consensus_channel);
    }
  };

  template <class Awaits>
  instant held_until(peer_buffer& buffer, instant now, const Awaits& awaits) const {
    std::erase_if(buffer.vote_requests, [&](const vote_request& request) { return !awaits(request.vote); });
    for (auto& request : buffer.vote_requests) request.due = std::min(request.due, now + spare_pause_);
    return buffer.vote_requests.empty() ? buffer.due : std::min(buffer.due, buffer.vote_requests.front().due);
  }

  template <class... Kinds>
  static bool is_one_of(const message& content) {
    return (std::holds_alternative<Kinds>(content) || ...);
  }

  static std::optional<message> expected_vote(const message& content) {
    if (const auto* run = std::get_if<accept>(&content))
      return accepted{run->under, run->first, slot{number(run->first) + run->values.size() - 1}};
    if (const auto* confirmation = std::get_if<confirm>(&content))
      return confirmed{confirmation->under, confirmation->round};
    return std::nullopt;
  }

  const group_id group_;
  const std::size_t packet_bytes_;
  const duration spare_pause_;
  std::map<node_id, peer_buffer> peers_;
};

}  // namespace bulwark::consensus
