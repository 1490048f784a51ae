// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/outbox_sender.hpp"

#include <algorithm>
#include <set>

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

std::size_t outbox_sender::bytes_stuck_elsewhere(const std::vector<outgoing>& outbox,
                                                 const std::vector<outgoing>& added) const {
  std::set<std::pair<std::string_view, std::string_view>> stuck;
  for (const auto& [address, state] : receivers_)
    if (state.delays.attempts() > 0) stuck.emplace(address.first, address.second);
  for (const auto& entry : outbox)
    if (entry.crashes > 0) stuck.emplace(entry.service, entry.key);
  for (const auto& entry : added)
    if (entry.position == outbox_position{}) stuck.erase({entry.service, entry.key});
  std::size_t bytes = 0;
  for (const auto& entry : outbox)
    if (stuck.contains({entry.service, entry.key})) bytes += entry.size();
  return bytes;
}

}  // namespace bulwark::consensus::keys
