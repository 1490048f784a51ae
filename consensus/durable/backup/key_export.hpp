// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/core/packed_value.hpp"
#include "bulwark/consensus/partitioned_backup.hpp"

namespace bulwark::consensus {

/// Visits the states of one keyed service in a backup, in the order of their keys. A key that a transaction
/// has prepared shows that transaction's outcome. Returns false if the backup has no such service.
///
/// Bounds: The records of all services pass through a new database at `scratch`, which the caller removes.
/// Errors: It throws log_failure.
[[nodiscard]] bool export_keys(const backup_reader& read, const rows::row_location& scratch,
                               const std::string& service,
                               const std::function<void(const std::string& key, const packed& state)>& visit);

}  // namespace bulwark::consensus
