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

/// Buffers the lines for clients that sent MONITOR until their sessions take them. It is thread-safe.
class monitors {
 public:
  /// The clients that need attention after a line was added.
  struct affected_clients {
    std::vector<std::uint64_t> to_wake;     ///< Their buffers were empty before.
    std::vector<std::uint64_t> overflowed;  ///< Their buffers overflowed, so they were removed.
  };

  monitors(std::shared_ptr<byte_budget> budget, std::size_t bytes_each_max)
      : budget_{std::move(budget)}, bytes_each_max_{bytes_each_max} {}

  [[nodiscard]] bool any() const { return any_.load(std::memory_order_relaxed); }
  void add(std::uint64_t client);
  void remove(std::uint64_t client);

  /// Adds the line, with a timestamp, to the buffer of each client.
  [[nodiscard]] affected_clients show(std::string_view line);
  /// Removes and returns the buffered lines of the client, encoded as RESP.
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
