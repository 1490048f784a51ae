// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "channel.hpp"

namespace bulwark::kv {

/// What waits for the clients that have said MONITOR, until their sessions take it. Thread-safe.
class monitors {
 public:
  /// Whom a line concerns.
  struct news {
    std::vector<std::uint64_t> to_wake;      ///< nothing waited for them before
    std::vector<std::uint64_t> left_behind;  ///< too much would wait for them: they are removed
  };

  monitors(std::shared_ptr<byte_budget> budget, std::size_t bytes_each_max)
      : budget_{std::move(budget)}, bytes_each_max_{bytes_each_max} {}

  [[nodiscard]] bool any() const { return any_.load(std::memory_order_relaxed); }
  void add(std::uint64_t client);
  void remove(std::uint64_t client);

  /// Gives it the time of day.
  [[nodiscard]] news show(std::string_view line);
  /// As RESP.
  [[nodiscard]] std::string take(std::uint64_t client);

 private:
  void remove_locked(std::uint64_t client);

  const std::shared_ptr<byte_budget> budget_;
  const std::size_t bytes_each_max_;
  std::mutex mutex_;
  std::map<std::uint64_t, std::string> waiting_;
  std::atomic<bool> any_{false};
};

}  // namespace bulwark::kv
