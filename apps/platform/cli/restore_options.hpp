// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "bulwark/consensus/partitioned_backup.hpp"

namespace bulwark::cluster {

/// Returns the numbers of the partitions that these options of the nodes ask for. Returns nothing if they are
/// invalid, because the nodes explain that when they start.
[[nodiscard]] std::optional<consensus::restored_partitions> partitions_to_restore(
    const std::vector<std::string>& node_arguments, std::size_t nodes);

}  // namespace bulwark::cluster
