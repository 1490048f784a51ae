// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <nlohmann/json.hpp>

#include "bulwark/actors/scheduler_stats.hpp"
#include "bulwark/consensus/messages.hpp"
#include "bulwark/supervision/heartbeat_monitor.hpp"
#include "control.hpp"

namespace bulwark::node {

/// Builds the response to `status`. The replica's fields are null until add_replica() sets them.
/// admin/status_fields.hpp selects the fields that become `ps` columns and metrics.
nlohmann::json status_json(const control_options& options);
/// Adds the statistics of the node's routers, resources and store.
void add_work(nlohmann::json& out, const control_options& options);
void add_replica(nlohmann::json& out, const consensus::replica_report& report);
nlohmann::json to_json(const scheduler_stats& threads);
/// Describes a peer as this node sees it.
nlohmann::json to_json(const peer_entry& peer);
/// Describes a peer with only the fields that the health check and the dashboard need.
nlohmann::json brief_json(const peer_entry& peer);

/// Returns the application's metrics by name; see application_metrics.hpp.
[[nodiscard]] nlohmann::json application_metrics_json();
/// Lists the samples of part_metrics.hpp.
[[nodiscard]] nlohmann::json part_metrics_json();

}  // namespace bulwark::node
