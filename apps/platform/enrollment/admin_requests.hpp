// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "enrollment_context.hpp"

/// The requests that only the admin port serves; see docs/protocol.md#admin-protocol. The handlers block, and
/// throw std::exception for a malformed request.
namespace bulwark::node {

/// Handles `join` and `login` for a caller that presents the token `secret` and owns `key`. Returns null if
/// the caller is not admitted. These requests create credentials, so they precede the permission check and
/// are not in the operation table.
[[nodiscard]] nlohmann::json admit(const enrollment_context& context, const nlohmann::json& request,
                                   const std::string& secret, const std::string& key);

/// Returns the rows that enrollment adds to the operation table.
[[nodiscard]] std::vector<admin_operation> enrollment_operations(const enrollment_context& context);

[[nodiscard]] nlohmann::json no_quorum_error();

/// Brings the local registry up to date, including its invitations. Returns false if there is no quorum.
bool catch_up(const enrollment_context& context);

/// Returns the word for the right of a user, as `invite --may` takes it.
[[nodiscard]] const char* name_of_right(enrolment::right held);

}  // namespace bulwark::node
