// SPDX-License-Identifier: BSD-3-Clause
#include "request_reports.hpp"

#include "bulwark/actors/request_meter.hpp"
#include "bulwark/actors/span_store.hpp"

namespace bulwark::node {

nlohmann::json spans_json(const std::string& node, const std::string& trace_id) {
  constexpr std::chrono::microseconds unit{1};
  const auto& store = request_tracing::span_store::of_process();
  auto spans = nlohmann::json::array();
  for (const auto& span : trace_id.empty() ? store.notable_requests() : store.spans_of(trace_id))
    spans.push_back({{"trace", span.context.trace_id()},
                     {"id", request_tracing::span_id_text(span.context.span)},
                     {"parent", request_tracing::span_id_text(span.parent)},
                     {"name", span.text.name},
                     {"detail", span.text.detail},
                     {"error", span.text.error},
                     {"node", node},
                     {"start_us", span.start.time_since_epoch() / unit},
                     {"duration_us", span.length / unit},
                     {"is_entry", span.is_entry()}});
  return spans;
}

nlohmann::json request_meters_json() {
  auto meters = nlohmann::json::array();
  for (const auto* meter : request_tracing::request_meter::all())
    meters.push_back({{"kind", meter->kind},
                      {"name", meter->name},
                      {"ok", meter->succeeded.load()},
                      {"refused", meter->refused.load()},
                      {"failed", meter->failed.load()},
                      {"bounds", request_tracing::request_meter::bounds_seconds},
                      {"counts", std::vector<std::uint64_t>(meter->counts.begin(), meter->counts.end())},
                      {"sum", static_cast<double>(meter->total_microseconds) / 1e6}});
  return meters;
}

}  // namespace bulwark::node
