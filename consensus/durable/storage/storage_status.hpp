// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>

namespace bulwark::consensus::rows {

/// Divides the memory that a node may use for keys on disk.
struct memory_budget {
  /// Returns the default for a process that may use this much memory.
  [[nodiscard]] static memory_budget for_limit(std::uint64_t limit_bytes) {
    return {std::clamp<std::uint64_t>(limit_bytes / 6, 16u << 20, std::uint64_t{4} << 30)};
  }

  [[nodiscard]] std::uint64_t cache_bytes() const { return bytes / 2; }
  [[nodiscard]] std::uint64_t change_bytes() const { return bytes / 4; }
  /// An active key with a small state takes about 4 KiB.
  [[nodiscard]] std::uint64_t active_keys() const { return bytes / 4 / 4096; }

  std::uint64_t bytes = 0;
};

/// Returns whether growth must be refused, so that compaction, deletions and the log still have room. Space
/// that other programs use does not count, so a large shared disk is not too full at 85 %.
[[nodiscard]] inline bool lacks_disk_reserve(std::uint64_t free_bytes, std::uint64_t row_bytes) {
  constexpr std::uint64_t reserve_percent = 15, reserve_bytes_min = 512u << 20;
  const auto usable = free_bytes + row_bytes;
  return free_bytes < std::max(usable / 100 * reserve_percent, std::min(reserve_bytes_min, usable / 2));
}

/// The key tables, hosts and replicas of a node share this. It is thread-safe.
class storage_status {
 public:
  explicit storage_status(std::size_t active_keys) : active_keys_max{active_keys} {}

  /// The node is told to move keys to disk, or some are there already.
  void note_used() {
    if (is_used_) return;
    const std::lock_guard guard{mutex_};
    if (!is_used_.exchange(true) && on_used_) on_used_();
  }
  [[nodiscard]] bool is_used() const { return is_used_; }
  /// Calls the function at the first note_used(), or at once if that is past. It replaces an earlier
  /// function, and may be empty.
  void when_used(std::function<void()> callback) {
    const std::lock_guard guard{mutex_};
    on_used_ = std::move(callback);
    if (is_used_ && on_used_) on_used_();
  }

  const std::size_t active_keys_max;
  std::atomic<std::uint64_t> free_bytes{};
  std::atomic<bool> is_disk_short{};  ///< See lacks_disk_reserve().
  /// These count the records that hosts have read without and with a wait for the disk.
  std::atomic<std::uint64_t> cached_reads{}, disk_reads{};
  std::atomic<std::uint64_t> repairs{};
  /// These are the latest sums over the node's databases; see database_usage.
  std::atomic<std::uint64_t> file_bytes{}, compaction_bytes{};

 private:
  std::mutex mutex_;
  std::atomic<bool> is_used_{};
  std::function<void()> on_used_;
};

}  // namespace bulwark::consensus::rows
