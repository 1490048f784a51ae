// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "table_rows.hpp"

namespace bulwark::consensus::keys {

class earlier_rules;

/// Returns whether the table must read rows to apply the exchange. No host that knows of version 7 asks for
/// that.
[[nodiscard]] bool needs_reads(const exchange& command);

/// Applies a host's exchange, and returns its view except for `is_full`.
///
/// `earlier` is null for a table that keeps rows on disk, which must have reached version 7. It cannot read
/// them here. So an exchange that needs that has no effect, and its host has to start again as if it had been
/// evicted.
[[nodiscard]] view apply_exchange(records& kept, table_writer& rows, earlier_rules* earlier,
                                  const exchange& command);

}  // namespace bulwark::consensus::keys
