// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <utility>

#include "bulwark/kv/core/subscriber_counts.hpp"
#include "bulwark/kv/front.hpp"

namespace bulwark::kv {

/// Connects subscriber_counts to the peers and the clients of a node. It is thread-safe.
class cluster_subscribers {
 public:
  /// `options` must outlive it. `release` is called without a lock.
  cluster_subscribers(const front_options& options, std::function<void(std::uint64_t client)> release,
                      char packet_mark = subscriber_counts::packet_mark)
      : options_{options}, release_{std::move(release)}, counts_{packet_mark} {}

  /// Calls `action` with the counts, under their lock. Changes reach the peers with the next flush().
  template <class Action>
  auto with_counts(Action action) {
    const std::lock_guard lock{mutex_};
    return action(counts_);
  }

  /// Returns whether the client must wait until the peers know all changes so far. It is released then.
  [[nodiscard]] bool await_peers(std::uint64_t client);
  /// Call it after changes, and several times a second.
  void flush();

 private:
  void send_packets();

  const front_options& options_;
  const std::function<void(std::uint64_t)> release_;
  std::mutex mutex_;
  subscriber_counts counts_;
  std::multimap<std::uint64_t, std::uint64_t> clients_by_revision_;
};

}  // namespace bulwark::kv
