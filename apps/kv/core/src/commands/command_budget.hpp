// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>

#include "bulwark/kv/core/settings.hpp"

namespace bulwark::kv {

/// The limits of one command of a bounded batch. The commands within a transaction or a script share them.
/// They follow from the size of the store, so a command may process all data, but cannot multiply it. They
/// affect the results of log entries: never change them for these batch versions.
class command_budget {
 public:
  static constexpr std::uint64_t unlimited = ~std::uint64_t{0};

  /// Commands of earlier batches have no such limits, and their scripts earn no credits.
  command_budget() = default;
  /// `memory_limit` is 0 if there is none. `walked` is the current value of execution::walked.
  command_budget(std::uint64_t store_bytes, std::uint64_t memory_limit, eviction policy,
                 std::uint64_t walked);

  /// Returns whether the store may grow to this size.
  [[nodiscard]] bool admits(std::uint64_t store_bytes) const { return store_bytes <= store_bytes_max_; }
  /// Returns by how much a store of this size may still grow.
  [[nodiscard]] std::uint64_t room(std::uint64_t store_bytes) const {
    return admits(store_bytes) ? store_bytes_max_ - store_bytes : 0;
  }
  /// Returns the error for a command that needs more than that.
  [[nodiscard]] std::string growth_error() const;
  /// Returns the value that execution::walked may reach in a single command that starts now.
  [[nodiscard]] std::uint64_t walked_max(std::uint64_t walked, std::size_t arguments) const;
  /// Returns the limit for savepoint::buffered_bytes().
  [[nodiscard]] std::uint64_t buffered_bytes_max() const;
  /// Returns by how much a reply to a script may exceed the limit for a reply to a client.
  [[nodiscard]] std::size_t extra_reply_bytes() const;
  /// Returns as many of the wanted credits as are left; see script_host::take_credits().
  [[nodiscard]] std::size_t take_credits(std::size_t wanted);

 private:
  std::uint64_t store_bytes_ = 0;
  std::uint64_t store_bytes_max_ = unlimited;
  std::uint64_t total_walked_max_ = unlimited;
  std::size_t credits_ = 0;
};

}  // namespace bulwark::kv
