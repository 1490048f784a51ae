// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "bulwark/cluster/cluster_view.hpp"
#include "json_fields.hpp"

namespace bulwark::cluster {

/// Text is aligned left, the other formats right. A duration is a number of seconds, shown as "3m10s".
enum class column_format : std::uint8_t { text, number, duration };

/// Describes a column of `ps`. A field that has a column also appears in the JSON of `ps` and `status`.
struct status_column {
  int position = 0;  ///< Columns are sorted by this number.
  const char* title = nullptr;
  column_format format = column_format::text;
  bool is_optional = false;  ///< `ps` shows this field only where a node has a value for it.
};

/// The JSON type that a metric is read from. A value of another type yields no sample.
enum class metric_source : std::uint8_t { number, flag, text };

/// Describes a Prometheus metric. It is a counter if its name ends in "_total", and otherwise a gauge.
struct status_metric {
  const char* name = nullptr;
  const char* help = nullptr;
  metric_source source = metric_source::number;
  const char* true_text = "";  ///< A text field yields 1 if it has this value, and otherwise 0.
};

/// Describes a field of a node's response to `status`. Only `json_name` is required.
struct status_field {
  template <class T>
  using optional_member = std::optional<T> node_view::*;

  const char* section = nullptr;  ///< Names the nested object that contains the field, if there is one.
  const char* json_name = nullptr;
  /// The value is copied to this member of node_view. Columns and metrics do not need one.
  std::variant<std::monostate, optional_member<bool>, optional_member<std::uint32_t>,
               optional_member<std::uint64_t>, optional_member<std::string>,
               std::vector<std::string> node_view::*>
      member{};
  status_column column{};
  status_metric metric{};

  /// Returns the object that should contain the field, or null if `status` lacks the section.
  [[nodiscard]] const nlohmann::json& parent_in(const nlohmann::json& status) const {
    return section ? field_or_null(status, section) : status;
  }

  /// Returns the key in the JSON of `ps`, which is flat: "scheduler_waiting" for a field in a section.
  [[nodiscard]] std::string ps_key() const {
    return section ? std::string{section} + '_' + json_name : std::string{json_name};
  }
};

/// Lists the status fields in the order of their metrics. To add a column or a metric, add a row here and
/// measure the value in node/status_json.cpp.
///
/// Nodes may run other releases, so a field that is not listed is ignored, and a missing field is shown as
/// "-" or null and has no sample. For id, pid, restarts, resp, uptime_s and state, `ps` also consults the
/// launcher and the configuration; see merge().
inline constexpr auto status_fields = std::to_array<status_field>({
    {.json_name = "id", .column = {1, "ID"}},
    {.json_name = "pid", .column = {2, "PID", column_format::number}},
    {.json_name = "restarts", .column = {8, "RESTARTS", column_format::number}},
    {.json_name = "resp", .column = {10, "RESP"}},
    {.json_name = "app_version", .column = {11, "VERSION", column_format::text, true}},
    {.json_name = "uptime_s",
     .column = {9, "UPTIME", column_format::duration},
     .metric = {"bulwark_uptime_seconds", "Time since the node's process started."}},
    {.json_name = "connections", .metric = {"bulwark_connections", "Open client connections."}},
    {.section = "store",
     .json_name = "commands",
     .metric = {"bulwark_store_commands_total", "Commands received from clients."}},
    {.json_name = "ready",
     .metric = {"bulwark_ready", "Whether the node has caught up and serves clients.", metric_source::flag}},
    {.json_name = "services", .metric = {"bulwark_services", "Service names that the node owns."}},
    {.json_name = "state",
     .column = {3, "STATE"},
     .metric = {"bulwark_draining", "Whether the node is draining before it stops.", metric_source::text,
                "draining"}},
    {.json_name = "role",
     .member = &node_view::role,
     .column = {4, "ROLE"},
     .metric = {"bulwark_paxos_is_leader", "Whether the node considers itself the leader.",
                metric_source::text, "leader"}},
    {.json_name = "leader", .member = &node_view::leader},
    {.json_name = "ballot", .member = &node_view::ballot, .column = {5, "BALLOT"}},
    {.json_name = "quorum",
     .member = &node_view::quorum,
     .metric = {"bulwark_paxos_has_quorum", "Whether the node can reach a quorum.", metric_source::flag}},
    {.json_name = "chosen",
     .member = &node_view::chosen,
     .column = {6, "CHOSEN", column_format::number},
     .metric = {"bulwark_paxos_chosen_index", "Slot up to which the log is known to be chosen."}},
    {.json_name = "applied",
     .member = &node_view::applied,
     .column = {7, "APPLIED", column_format::number},
     .metric = {"bulwark_paxos_applied_index", "Slot up to which the log has been applied."}},
    {.json_name = "configured", .member = &node_view::configured},
    {.json_name = "voters", .member = &node_view::voters},
    {.json_name = "learners", .member = &node_view::learners},
    {.json_name = "accept_votes", .member = &node_view::accept_votes},
    {.json_name = "prepare_votes", .member = &node_view::prepare_votes},
    {.json_name = "in_flight",
     .metric = {"bulwark_paxos_in_flight", "Proposed slots that are not chosen yet."}},
    {.json_name = "waiting", .metric = {"bulwark_paxos_waiting", "Requests that are waiting for a result."}},
    {.json_name = "elections",
     .metric = {"bulwark_paxos_elections_total", "Leader changes that the node has seen."}},
    {.json_name = "storage_writable",
     .metric = {"bulwark_storage_writable", "Whether the node can write to its log.", metric_source::flag}},
    {.section = "resources",
     .json_name = "memory_resident_bytes",
     .metric = {"bulwark_memory_resident_bytes", "Resident memory of the process."}},
    {.section = "resources",
     .json_name = "memory_used_bytes",
     .metric = {"bulwark_memory_used_bytes", "Memory that counts against the nearest limit."}},
    {.section = "resources",
     .json_name = "memory_limit_bytes",
     .metric = {"bulwark_memory_limit_bytes",
                "The nearest memory limit: cgroup, rlimit or physical memory."}},
    {.section = "resources",
     .json_name = "disk_free_bytes",
     .metric = {"bulwark_disk_free_bytes", "Free space on the disk of the log."}},
    {.section = "resources",
     .json_name = "disk_size_bytes",
     .metric = {"bulwark_disk_size_bytes", "Size of the disk of the log."}},
    {.section = "resources",
     .json_name = "requests_shed",
     .metric = {"bulwark_requests_shed_total", "Requests that were refused because of overload."}},
    {.section = "resources",
     .json_name = "fsyncs",
     .metric = {"bulwark_fsyncs_total", "Synced appends to the log."}},
    {.section = "resources",
     .json_name = "fsync_seconds",
     .metric = {"bulwark_fsync_seconds_total", "Time spent writing and syncing the log."}},
    {.json_name = "view",
     .metric = {"bulwark_membership_view", "Latest membership view that the node has applied."}},
    {.section = "scheduler",
     .json_name = "threads",
     .metric = {"bulwark_scheduler_threads", "Threads that run actors, spare ones included."}},
    {.section = "scheduler",
     .json_name = "blocked",
     .metric = {"bulwark_scheduler_blocked_threads", "Threads that were replaced and are still blocked."}},
    {.section = "scheduler",
     .json_name = "waiting",
     .metric = {"bulwark_scheduler_waiting_actors", "Actors that wait for a thread."}},
    {.section = "scheduler",
     .json_name = "replaced",
     .metric = {"bulwark_scheduler_replaced_total", "Blocked threads that were replaced."}},
    {.section = "scheduler",
     .json_name = "wakeups",
     .metric = {"bulwark_scheduler_wakeups_total", "Wakeups of idle threads."}},
});

}  // namespace bulwark::cluster
