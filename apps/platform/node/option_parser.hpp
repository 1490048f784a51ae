// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <vector>

#include "bulwark/node/options.hpp"

namespace bulwark::node {

/// Works like parse_options(). Unless `has_store` is set, it rejects the store's options and omits them from
/// the help.
node_options parse_node_options(int argc, char** argv, const std::string& program,
                                const std::vector<application_option>& more, bool has_store);

}  // namespace bulwark::node
