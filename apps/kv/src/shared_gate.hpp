// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <functional>
#include <mutex>

#include "bulwark/kv/core/subscription_gate.hpp"

namespace bulwark::kv {

/// Shares a subscription_gate between the threads of a node.
class shared_gate {
 public:
  /// `release` is called without a lock, for each client that may go on.
  explicit shared_gate(std::function<void(std::uint64_t client)> release) : release_{std::move(release)} {}

  void use(const std::function<void(subscription_gate&)>& action) {
    std::unique_lock lock{mutex_};
    action(gate_);
    has_open_tickets_ = gate_.has_open_tickets();
    const auto released = gate_.take_released();
    lock.unlock();
    for (const auto client : released) release_(client);
  }

  [[nodiscard]] bool has_open_tickets() const { return has_open_tickets_; }

 private:
  const std::function<void(std::uint64_t)> release_;
  std::mutex mutex_;
  subscription_gate gate_;
  std::atomic<bool> has_open_tickets_{false};
};

}  // namespace bulwark::kv
