// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <atomic>
#include <map>
#include <mutex>
#include <string>

#include "bulwark/actors/core/time.hpp"

namespace bulwark::consensus::partitions {

/// Measures the size and the request rate of the partitions that this node leads. It is thread-safe.
template <std::size_t Partitions>
class partition_loads {
 public:
  void count_request(std::uint32_t partition) {
    requests_[partition].fetch_add(1, std::memory_order_relaxed);
  }

  void note_size(std::uint32_t partition, const std::string& table, std::uint64_t size) {
    const std::lock_guard guard{mutex_};
    entries_[partition].sizes[table] = size;
  }

  [[nodiscard]] std::uint64_t size_of(std::uint32_t partition) const {
    const std::lock_guard guard{mutex_};
    std::uint64_t total = 0;
    for (const auto& [table, size] : entries_[partition].sizes) total += size;
    return total;
  }

  /// Returns the requests per second in the last complete period. The caller must ask regularly.
  [[nodiscard]] std::uint64_t rate_of(std::uint32_t partition, instant now) {
    const std::lock_guard guard{mutex_};
    auto& measured = entries_[partition];
    if (const auto passed = now - measured.period_began; passed >= period) {
      const auto passed_ms = static_cast<std::uint64_t>(passed / std::chrono::milliseconds{1});
      measured.rate = (requests_[partition].exchange(0) * 1000 + passed_ms - 1) / passed_ms;
      measured.period_began = now;
    }
    return measured.rate;
  }

 private:
  static constexpr duration period = std::chrono::seconds{2};

  struct entry {
    std::map<std::string, std::uint64_t> sizes;
    instant period_began{};
    std::uint64_t rate = 0;
  };

  std::array<std::atomic<std::uint64_t>, Partitions> requests_{};
  mutable std::mutex mutex_;
  std::array<entry, Partitions> entries_;
};

}  // namespace bulwark::consensus::partitions
