// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <set>

#include "bulwark/consensus/core/ids.hpp"
#include "bulwark/consensus/core/messages.hpp"
#include "bulwark/consensus/core/migration.hpp"

namespace bulwark::consensus::splits {

/// Stands for the job tables where the shards of a new partition are expected.
inline constexpr migration::shard_mask job_tables = 0;

/// Describes what every replica of a new partition begins with.
struct seed {
  migration::shard_mask shards = 0;
  bytes state{};                     ///< The saved state of the partition's machine.
  std::set<std::string> prefixes{};  ///< The partition takes the parent's rows with these.
  slot rows_at{};                    ///< Those rows no longer change from this slot of the parent on.
  /// The job tables in `state` lack their jobs, which stay in the parent's memory. They have this many.
  std::map<std::string, std::uint64_t> job_counts{};
};

/// A group stores this about the shards that it gives to new partitions.
struct split_state {
  /// These have begun to leave, which cannot be undone. They may also have left long ago.
  migration::shard_mask frozen = 0;
  migration::shard_mask sealed = 0;  ///< These have no host any more, and have had a seed.
  /// The key is the new partition. A seed is kept until the group drops its rows.
  std::map<std::uint32_t, std::shared_ptr<const seed>> seeds{};
  bool has_sealed_jobs = false;  ///< Jobs have no host to wait for, so one step freezes and seals them.

  [[nodiscard]] bool has_begun() const { return frozen != 0 || has_sealed_jobs; }
  /// Returns whether it has sealed jobs that it has not dropped yet.
  [[nodiscard]] bool keeps_jobs() const {
    return std::ranges::any_of(seeds, [](const auto& entry) { return !entry.second->job_counts.empty(); });
  }
  [[nodiscard]] bool has_frozen(migration::shard_mask shards) const {
    return shards == job_tables ? has_sealed_jobs : (frozen & shards) != 0;
  }
  [[nodiscard]] bool has_sealed(migration::shard_mask shards) const {
    return shards == job_tables ? has_sealed_jobs : (sealed & shards) != 0;
  }
};

}  // namespace bulwark::consensus::splits
