// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <CLI/CLI.hpp>

#include "bulwark/node/options.hpp"

namespace bulwark::node {

/// Call this after adding the application's options. It leaves out those whose names the application uses.
void add_partition_options(CLI::App& parser, node_options& options);

/// Returns an empty string if the options are valid, and otherwise describes the problem.
[[nodiscard]] std::string validate_partition_options(const node_options& options);

}  // namespace bulwark::node
