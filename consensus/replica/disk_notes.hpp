// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>

#include "bulwark/consensus/core/ids.hpp"
#include "bulwark/consensus/core/replica.hpp"
#include "log/disk_identity_store.hpp"

namespace bulwark::consensus {

/// Records the disk of another node. On failure, it logs the error and returns nullopt.
std::optional<disk_noted> try_record_disk(disk_identity_store& store, node_id self, const note_disk& request);
/// Records that this node's disk is admitted to vote. On failure, it logs the error and returns false.
bool try_record_admission(disk_identity_store& store, node_id self);

}  // namespace bulwark::consensus
