// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>

#include "bulwark/consensus/data_directory.hpp"
#include "bulwark/consensus/node_branches.hpp"
#include "bulwark/node/application.hpp"
#include "bulwark/node/node_status.hpp"
#include "bulwark/node/options.hpp"

namespace bulwark::node {

/// Converts validated node options into the options of the consensus library. The caller adds the runtime
/// objects: the TLS endpoint, the state machine and the callbacks.
[[nodiscard]] consensus::node_branches_options to_branch_options(
    const node_options& options, const application& app, const consensus::data_directory& data,
    const std::shared_ptr<const node_facts>& facts);

}  // namespace bulwark::node
