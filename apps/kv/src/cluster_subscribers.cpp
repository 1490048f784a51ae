// SPDX-License-Identifier: BSD-3-Clause
#include "cluster_subscribers.hpp"

#include <chrono>
#include <vector>

namespace bulwark::kv {

/// It runs under the lock, which keeps the packets in order.
void cluster_subscribers::send_packets() {
  if (!options_.peers || !options_.send_to_peer) return;
  counts_.set_peers(options_.peers());
  for (auto& [peer, bytes] : counts_.take_packets(std::chrono::steady_clock::now()))
    options_.send_to_peer(peer, std::move(bytes));
}

bool cluster_subscribers::await_peers(std::uint64_t client) {
  const std::lock_guard lock{mutex_};
  send_packets();
  if (counts_.shared_revision() == counts_.revision()) return false;
  clients_by_revision_.emplace(counts_.revision(), client);
  return true;
}

void cluster_subscribers::flush() {
  std::vector<std::uint64_t> released;
  {
    const std::lock_guard lock{mutex_};
    send_packets();
    const auto shared = counts_.shared_revision();
    while (!clients_by_revision_.empty() && clients_by_revision_.begin()->first <= shared)
      released.push_back(clients_by_revision_.extract(clients_by_revision_.begin()).mapped());
  }
  for (const auto client : released) release_(client);
}

}  // namespace bulwark::kv
