// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>
#include <memory>
#include <set>

#include "bulwark/consensus/core/ids.hpp"
#include "bulwark/consensus/core/messages.hpp"
#include "bulwark/consensus/core/migration.hpp"

namespace bulwark::consensus::splits {

/// Describes what every replica of a new partition begins with.
struct seed {
  migration::shard_mask shards = 0;
  bytes state{};                     ///< The saved state of the partition's machine.
  std::set<std::string> prefixes{};  ///< The partition takes the parent's rows with these.
  slot rows_at{};                    ///< Those rows no longer change from this slot of the parent on.
};

/// A group stores this about the shards that it gives to new partitions.
struct split_state {
  /// These have begun to leave, which cannot be undone. They may also have left long ago.
  migration::shard_mask frozen = 0;
  migration::shard_mask sealed = 0;  ///< These have no host any more, and have had a seed.
  /// The key is the new partition. A seed is kept until the group drops its rows.
  std::map<std::uint32_t, std::shared_ptr<const seed>> seeds{};
};

}  // namespace bulwark::consensus::splits
