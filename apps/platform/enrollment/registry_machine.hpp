// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <memory>

#include "admin/node_file.hpp"
#include "bulwark/consensus/core/state_machine.hpp"

namespace bulwark::node {

/// Decorates the primary state machine with the node registry, so that both share one log. The registry adds
/// nothing to a snapshot until it is created, and is never part of a backup. `publish` receives each new
/// revision and must be quick.
[[nodiscard]] std::unique_ptr<consensus::state_machine> with_registry(
    std::unique_ptr<consensus::state_machine> service,
    std::function<void(const enrolment::node_registry&)> publish);

/// Encodes `{"found": REGISTRY}`, `{"command": COMMAND}` or the query `{}` for the replica. The reply has the
/// fields `verdict` and `known`.
[[nodiscard]] std::string registry_request(const nlohmann::json& request);

}  // namespace bulwark::node
