// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <filesystem>

#include "audit_entry.hpp"

namespace bulwark::node {

/// A change waits at most this long for its entry, because an operator must be able to act without a quorum.
inline constexpr duration audit_wait = std::chrono::milliseconds{200};

/// Spawns the actor that takes each audit_entry to the replicated log. It answers with `true` once the entry
/// is there, or else in the file `audit-pending` of the data directory. It has a thread of its own.
[[nodiscard]] caf::actor spawn_audit(caf::actor_system& system, caf::actor replica,
                                     const std::filesystem::path& data, std::string node);

/// Records the entry, if there is one, before and after it calls the handler. It blocks the calling thread.
[[nodiscard]] nlohmann::json run_audited(const caf::actor& audit, const std::optional<audit_entry>& entry,
                                         const std::function<nlohmann::json()>& handler);

/// Returns the operations `audit` and `set_audit_retention`.
[[nodiscard]] std::vector<admin_operation> audit_operations();

}  // namespace bulwark::node

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::node::audit_entry)
