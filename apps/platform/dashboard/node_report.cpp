// SPDX-License-Identifier: BSD-3-Clause
#include "node_report.hpp"

#include <algorithm>
#include <filesystem>

#include "admin/json_fields.hpp"
#include "bulwark/actors/stable_ref.hpp"
#include "bulwark/supervision/core/json_text.hpp"

namespace bulwark::node {

namespace {

using cluster::field;
using nlohmann::json;

std::int64_t ms_in(duration length) { return length / std::chrono::milliseconds{1}; }

/// Returns the newest events if there are too many, so that the dashboard never falls behind.
json events_after(const event_ring& ring, std::uint64_t seen, std::size_t count, instant now) {
  auto page = ring.read(seen, count);
  if (page.events.size() == count) page = ring.read(std::nullopt, count);
  auto list = json::array();
  for (const auto& event : page.events) list.push_back(cluster::parse_object(to_json(event, now)));
  const auto before = page.last - page.events.size();
  return {{"last", page.last}, {"skipped", before - std::min(before, seen)}, {"list", std::move(list)}};
}

const char* worker_state(bool is_ejected, bool is_draining) {
  if (is_ejected) return "ejected";
  return is_draining ? "draining" : "up";
}

json routers_with_workers(const services& names) {
  auto list = json::array();
  for (const auto& [service, router] : names.routers()) {
    auto workers = json::array();
    for (const auto& entry : worker_loads(router))
      workers.push_back({{"name", is_stable_ref(entry.worker) ? ref_stats(entry.worker).name : ""},
                         {"load", entry.load},
                         {"done", entry.done},
                         {"failed", entry.failed},
                         {"state", worker_state(entry.ejected, entry.draining)}});
    const auto counts = counts_of(router);
    list.push_back({{"service", service},
                    {"done", counts.done},
                    {"failed", counts.failed},
                    {"rejected", counts.rejected},
                    {"waiting", counts.waiting},
                    {"workers", std::move(workers)}});
  }
  return list;
}

/// Describes the file system of the log. Returns null if it cannot be read.
json log_disk_json(const std::filesystem::path& data) {
  std::error_code error;
  const auto space = std::filesystem::space(data / "log", error);
  if (error) return nullptr;
  return {{"free_bytes", space.available}, {"size_bytes", space.capacity}};
}

}  // namespace

json node_report_json(const control_options& node, const json& request) {
  // The incarnation is too large for a JavaScript number.
  const auto incarnation = std::to_string(node.facts->incarnation);
  auto seen = request.value("seen", json{});
  if (field<std::string>(seen, "life") != incarnation) seen = nullptr;
  const auto now = std::chrono::steady_clock::now();
  return {{"life", incarnation},
          {"is_restart", node.facts->is_restart},
          {"disk", log_disk_json(node.directory)},
          {"events", events_after(*node.events, field<std::uint64_t>(seen, "events").value_or(0),
                                  field<std::uint64_t>(request, "events_max").value_or(0), now)},
          {"samples", node.primary->samples_after(field<std::uint64_t>(seen, "samples").value_or(0), now)},
          {"routers", request.contains("routers") ? routers_with_workers(*node.names) : json::array()}};
}

json spec_json(const child_spec& spec) {
  using manner = shutdown_policy::manner;
  json out{{"restart", to_string(spec.restart)},
           {"delay_first_ms", ms_in(spec.delays.initial)},
           {"delay_max_ms", ms_in(spec.delays.max)},
           {"depends_on", spec.depends_on},
           {"rules", spec.rules.size()},
           {"carries_mail_over", spec.mail.carry_over}};
  if (spec.shutdown.how != manner::infinity)
    out["shutdown_ms"] = spec.shutdown.how == manner::timed ? ms_in(spec.shutdown.limit) : 0;
  if (spec.start_timeout > duration::zero()) out["start_timeout_ms"] = ms_in(spec.start_timeout);
  if (spec.progress_limit > duration::zero()) out["progress_limit_ms"] = ms_in(spec.progress_limit);
  if (spec.own_limit)
    out["limit"] = {{"restarts", spec.own_limit->intensity}, {"ms", ms_in(spec.own_limit->period)}};
  return out;
}

}  // namespace bulwark::node
