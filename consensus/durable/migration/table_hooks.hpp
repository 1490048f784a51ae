// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/core/named_machines.hpp"
#include "storage/actors/row_machine.hpp"
#include "storage/storage_status.hpp"

namespace bulwark::consensus::rows {

/// Returns whether this state is one of the library's tables that can keep rows on disk.
[[nodiscard]] bool may_have_rows(const std::string& state);

/// Returns the hooks that give those tables the rows of their replica. All replicas must apply the same
/// changes of rows, so the hooks also run the tables that the program does not declare.
[[nodiscard]] state_hooks hooks_for_tables(row_access& rows, std::shared_ptr<storage_status> status);

}  // namespace bulwark::consensus::rows
