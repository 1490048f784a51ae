// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <CLI/CLI.hpp>
#include <string>

#include "bulwark/node/options.hpp"

namespace bulwark::node {

/// Adds the options of `command`, which is `create`, `join`, or any other word for `node`. Parsing them may
/// throw std::invalid_argument.
void add_enrollment_options(CLI::App& parser, const std::string& command, node_options& options);

/// Returns an error message, or an empty string if the options are consistent. `is_enrolled` means that the
/// node's identity comes from its data directory.
[[nodiscard]] std::string validate_enrollment_options(const node_options& options, bool is_enrolled);

/// Returns the default data directory of `create` and `join`. Other commands look there automatically.
[[nodiscard]] std::filesystem::path default_node_data();

/// Returns whether the cluster issues certificates for clients. Before a node has joined, that is assumed.
[[nodiscard]] bool may_have_client_tls(const node_options& options);

}  // namespace bulwark::node
