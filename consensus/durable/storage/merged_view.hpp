// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <mutex>
#include <set>

#include "core/rows/change_set.hpp"

namespace bulwark::consensus::rows {

/// A change_set that one thread fills while others read it.
struct shared_changes {
  std::mutex mutex;  ///< This guards the rest. Nobody holds it while waiting for the disk.
  change_set changes;
  std::uint64_t last_sequence = 0;
  std::multiset<std::uint64_t> readers;
};

/// Shows the stored rows with the changes that the sets have now. The newest set comes first.
[[nodiscard]] std::shared_ptr<const row_view> make_merged_view(
    const std::vector<std::shared_ptr<shared_changes>>& sets, std::shared_ptr<const row_view> stored);

}  // namespace bulwark::consensus::rows
