// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "bulwark/consensus/core/ids.hpp"

namespace bulwark::consensus::placement {

/// Lists the partitions that each node stores, or those that it leads.
using partitions_by_node = std::map<node_id, std::vector<std::uint32_t>>;

struct handover {
  std::uint32_t partition = 0;
  node_id source{};
  node_id target{};
};

/// Returns the next handover towards even counts, or none if the allowed handovers cannot improve them.
///
/// A busy node may be unable to hand anything directly to an idle one. The result is therefore the first link
/// of a shortest chain from a node to one with at least two partitions fewer. Each handover either evens out
/// the counts or shortens that chain, so repeated calls come to an end.
[[nodiscard]] std::optional<handover> next_handover(const partitions_by_node& held,
                                                    const std::function<bool(const handover&)>& is_allowed);

}  // namespace bulwark::consensus::placement
