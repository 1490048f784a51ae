// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/outbox_sender.hpp"

#include <algorithm>

#include "bulwark/actors/core/random.hpp"

namespace bulwark::consensus::keys {

std::vector<outgoing> outbox_sender::take_due(const std::vector<outgoing>& outbox, outbox_position saved,
                                              instant now) {
  std::vector<outgoing> due;
  for (const auto& entry : outbox) {
    if (entry.position > saved) break;
    auto& send_at = receivers_[{entry.service, entry.key}].send_at;
    if (send_at > now) continue;
    send_at = instant::max();
    due.push_back(entry);
  }
  return due;
}

std::uint32_t outbox_sender::on_failed(const outgoing& entry, instant now) {
  auto& failing = receivers_[{entry.service, entry.key}];
  failing.send_at = now + failing.delays.next(random_stream{entry.position.serial}.next01());
  return failing.delays.attempts();
}

instant outbox_sender::next_retry() const {
  auto earliest = instant::max();
  for (const auto& [address, state] : receivers_) earliest = std::min(earliest, state.send_at);
  return earliest;
}

}  // namespace bulwark::consensus::keys
