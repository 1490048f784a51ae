// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "partitions/partition_context.hpp"

namespace bulwark::consensus::partitions {

/// Lets the node's storage exchange storage_messages.hpp with other nodes.
/// @pre The node has storage for rows.
void connect_storage(const context_ptr& context);

/// Makes the other replicas of these groups refuse growth for a few seconds.
void announce_short_disk(const partition_context& context, std::vector<std::string> groups);

}  // namespace bulwark::consensus::partitions
