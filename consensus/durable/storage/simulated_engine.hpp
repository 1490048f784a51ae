// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/file_layer.hpp"
#include "row_engine.hpp"

namespace bulwark::consensus::rows {

/// Returns an engine without threads, for deterministic tests. It keeps each database in memory, and rewrites
/// one file per commit. `before_read` is called by each get() and scan(), and may throw log_failure.
[[nodiscard]] std::shared_ptr<row_engine> make_simulated_engine(file_layer& files,
                                                                std::function<void()> before_read = {});

}  // namespace bulwark::consensus::rows
