// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <vector>

#include "node/operation_table.hpp"

namespace bulwark::backups {

/// Returns the admin operations behind the command `backups`; see docs/protocol.md#admin-protocol.
[[nodiscard]] std::vector<node::admin_operation> backup_operations();

}  // namespace bulwark::backups
