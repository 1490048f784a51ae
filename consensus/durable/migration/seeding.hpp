// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "partitions/partition_context.hpp"

namespace bulwark::consensus::splits {

/// Gives this node's replica of a new partition its first rows and its first snapshot, from this node's
/// replica of the parent. It fails with `not_handled` while that has no seed. It may be repeated, but only
/// before the replica starts.
[[nodiscard]] later<done> seed_replica(const partitions::context_ptr& context, std::uint32_t child,
                                       group_id log_group);

}  // namespace bulwark::consensus::splits
