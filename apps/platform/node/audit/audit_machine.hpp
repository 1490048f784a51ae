// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>
#include <nlohmann/json.hpp>
#include <string>

#include "bulwark/consensus/core/state_machine.hpp"

namespace bulwark::node {

/// Decorates the primary state machine with the audit log. It adds nothing to a snapshot until the first
/// command, and is never part of a backup file.
[[nodiscard]] std::unique_ptr<consensus::state_machine> with_audit_log(
    std::unique_ptr<consensus::state_machine> service);

/// Encodes the command `{"record": [ENTRY...]}` or `{"retention_s": SECONDS}`, or the query
/// `{"after": NUMBER, "since_ms": TIME, "now_ms": TIME}`. The reply to the query has up to 200 `entries`,
/// each with its `number`, and the fields `retention_s` and `dropped`.
[[nodiscard]] std::string audit_request(const nlohmann::json& request);

}  // namespace bulwark::node
