// SPDX-License-Identifier: BSD-3-Clause
#include "delivery_probes.hpp"

#include <algorithm>

namespace bulwark::consensus {

bool is_urgent(const message& content) {
  if (const auto* asked = std::get_if<beat>(&content)) return (asked->round & probes_delivery) == 0;
  if (const auto* answered = std::get_if<beat_ack>(&content)) return (answered->round & probes_delivery) == 0;
  if (const auto* promised = std::get_if<promise>(&content)) return promised->accepted.empty();
  return std::holds_alternative<accepted>(content) || std::holds_alternative<refused>(content) ||
         std::holds_alternative<confirm>(content) || std::holds_alternative<confirmed>(content);
}

bool delivery_probes::check(std::size_t peer, mark sent, instant now) {
  if (has_returned(peer, sent)) return true;
  auto& sent_at = peers_[peer].sent_at;
  if (sent_at && now - *sent_at < interval_ / 2) return false;
  sent_at = now;
  out_.post(roster_.at(peer), beat{++last_number_ | probes_delivery | beat_bits_});
  return false;
}

void delivery_probes::on_answer(std::size_t peer, std::uint64_t number) {
  // A higher number answers a probe of this node's previous process.
  if (number <= last_number_) peers_[peer].returned = std::max(peers_[peer].returned, number);
}

void delivery_probes::on_probe(std::size_t peer, std::uint64_t round) {
  // If later probes replaced this one, a busy disk could keep all of them from being answered.
  if (owed_.has(peer)) return;
  owed_.add(peer);
  peers_[peer].owed_round = round;
  peers_[peer].owed_write = out_.write_number() - 1;
}

void delivery_probes::answer(std::size_t peer) {
  owed_.remove(peer);
  out_.post(roster_.at(peer), beat_ack{peers_[peer].owed_round, {}, {}});
}

void delivery_probes::forget(std::size_t peer) {
  owed_.remove(peer);
  peers_[peer] = {};
}

}  // namespace bulwark::consensus
