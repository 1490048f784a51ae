// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <cstdint>

#include "bulwark/consensus/application_part.hpp"
#include "bulwark/consensus/quota.hpp"

namespace bulwark {

/// Limits how the outcomes of transactions are stored.
struct transaction_storage_options {
  /// How long a name and its outcome are remembered. Time during which the cluster is down does not count.
  duration retention = std::chrono::minutes{10};
  std::uint64_t bytes_max = no_quota;  ///< At this size, new transactions fail until old names expire.
};

namespace consensus {

/// Returns the keyed service that decides transactions. Applications use transactions(), which adds the
/// command and the metrics.
[[nodiscard]] application_part transaction_service(const transaction_storage_options& options);

/// Counts the transactions that this process has run. Get it from process_local().
struct transaction_counters {
  std::atomic<std::uint64_t> committed = 0;
  std::atomic<std::uint64_t> rejected = 0;
  std::atomic<std::uint64_t> timed_out = 0;
  std::atomic<std::uint64_t> retries = 0;
};

}  // namespace consensus

}  // namespace bulwark
