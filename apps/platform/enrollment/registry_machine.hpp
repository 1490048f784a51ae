// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <memory>

#include "admin/node_file.hpp"
#include "bulwark/consensus/core/state_machine.hpp"

namespace bulwark::node {

/// The register in front of the key-value service, in one log. As long as it is not founded it adds nothing
/// to a snapshot; it is never part of a backup. `publish` gets each new revision, and must be quick.
[[nodiscard]] std::unique_ptr<consensus::state_machine> with_registry(
    std::unique_ptr<consensus::state_machine> service,
    std::function<void(const enrolment::node_registry&)> publish);

/// The payload for `{"found": REGISTER}`, `{"command": COMMAND}`, or as a query `{}`. The reply has `verdict`
/// and `known`.
[[nodiscard]] std::string register_request(const nlohmann::json& what);

}  // namespace bulwark::node
