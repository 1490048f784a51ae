// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <nlohmann/json.hpp>

#include "bulwark/actors/scheduler_stats.hpp"
#include "bulwark/consensus/messages.hpp"
#include "bulwark/supervision/heartbeat_monitor.hpp"
#include "control.hpp"

namespace bulwark::node {

/// What a node says of itself when it is asked for its status; the fields of the replica are still null.
nlohmann::json status_json(const control_options& of);
/// What its routers and its store have done.
void add_work(nlohmann::json& to, const control_options& of);
void add_replica(nlohmann::json& to, const consensus::replica_report& report);
nlohmann::json to_json(const scheduler_stats& threads);
/// A peer as this node sees it.
nlohmann::json to_json(const peer_entry& peer);
/// As much of that as it takes to judge a cluster, and to show it on the page.
nlohmann::json brief_json(const peer_entry& peer);

/// By their names; see application_metrics.hpp.
[[nodiscard]] nlohmann::json application_metrics_json();
/// Lists the samples of part_metrics.hpp.
[[nodiscard]] nlohmann::json part_metrics_json();

}  // namespace bulwark::node
