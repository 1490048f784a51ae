// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "bulwark/cluster/cluster_view.hpp"

namespace bulwark::cluster {

/// Returns the field "backups" from the status of the node that knows the most recent one, or null if backups
/// have never been on. docs/backups.md describes its fields.
[[nodiscard]] nlohmann::json backups_in(const cluster_view& view);

/// Summarizes that field in one line for `status`, after an empty line. The result is empty unless backups
/// are on.
[[nodiscard]] std::string backup_summary(const nlohmann::json& backups);

}  // namespace bulwark::cluster
