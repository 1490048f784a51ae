// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/node/options.hpp"

namespace bulwark::node {

/// Sets up the process-wide log on standard error, as text or as one JSON object a line: ts, level, node,
/// thread, msg. Whoever reads that, or standard output, cannot hold up the node: see cluster::output_relay.
///
/// A critical line is what a node ends with: its launcher gets it, too, with the failure that led to it, and
/// it is waited for until it has got out, for a moment at most. Call it while the process has one thread.
void set_up_logging(const node_options& options);

/// Of the last thousand lines, the `newest` of those behind line number `after`; and the number of the last.
[[nodiscard]] std::pair<std::uint64_t, std::vector<std::string>> recent_lines(std::uint64_t after,
                                                                              std::size_t newest);

/// Waits until what was written so far has got out, for a moment at most: for the end of the process.
void finish_output();

}  // namespace bulwark::node
