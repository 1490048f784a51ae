// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>

namespace bulwark::consensus::rows {

/// Shares the memory for pending changes among the replicas of a node. It is thread-safe.
class change_budget {
 public:
  explicit change_budget(std::size_t bytes_max) : bytes_max_{bytes_max} {}

  void add_replica() { ++replicas_; }
  void remove_replica() { --replicas_; }
  void change_usage(std::size_t bytes_before, std::size_t bytes_after) {
    used_bytes_ += bytes_after - bytes_before;
  }

  [[nodiscard]] std::size_t used_bytes() const { return used_bytes_; }
  /// Work that can wait should do so while this holds.
  [[nodiscard]] bool is_half_used() const { return used_bytes_ > bytes_max_ / 2; }

  /// A replica commits changes of this size together. That leaves room for more while the disk works.
  [[nodiscard]] std::size_t commit_bytes() const {
    return std::clamp<std::size_t>(share_bytes() / 4, 1, 32u << 20);
  }
  /// A replica may borrow the shares of others for as long as they do not need them.
  [[nodiscard]] bool is_exceeded_by(std::size_t own_bytes) const {
    return used_bytes_ > bytes_max_ && own_bytes > share_bytes();
  }

 private:
  [[nodiscard]] std::size_t share_bytes() const { return bytes_max_ / std::max<std::size_t>(replicas_, 1); }

  const std::size_t bytes_max_;
  std::atomic<std::size_t> replicas_ = 0, used_bytes_ = 0;
};

}  // namespace bulwark::consensus::rows
