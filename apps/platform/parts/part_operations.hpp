// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <vector>

#include "node/operation_table.hpp"

namespace bulwark::node {

/// Returns the rows that the parts add to the operation table. They fail if no node runs the part.
[[nodiscard]] std::vector<admin_operation> part_operations();

}  // namespace bulwark::node
