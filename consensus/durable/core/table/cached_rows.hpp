// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <vector>

#include "bulwark/consensus/core/key_rows.hpp"

namespace bulwark::consensus::keys {

/// Has the part of a host's read that needs no disk. `found` answers the query without its cold parts.
struct cached_rows {
  found_rows found{};
  std::vector<std::size_t> cold_keys{};  ///< These two are positions in the query, in ascending order.
  std::vector<std::size_t> cold_requests{};
  bool are_timers_cold = false;
};

}  // namespace bulwark::consensus::keys
