// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <CLI/CLI.hpp>
#include <string>

#include "bulwark/node/options.hpp"

namespace bulwark::node {

/// Those of `command`, which is `create`, `join`, or any other word for `node`. They throw
/// std::invalid_argument when they are read.
void add_enrollment_options(CLI::App& to, const std::string& command, node_options& into);

/// Empty if they fit together. `is_enrolled`: its directory says who the node is.
[[nodiscard]] std::string validate_enrollment_options(const node_options& options, bool is_enrolled);

/// Of `create` and `join`; commands look there by themselves.
[[nodiscard]] std::filesystem::path default_node_data();

/// Returns whether the cluster issues certificates for clients. Before a node has joined, that is assumed.
[[nodiscard]] bool may_have_client_tls(const node_options& options);

}  // namespace bulwark::node
