// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>

#include "bulwark/actors/cluster_time.hpp"
#include "bulwark/consensus/key_query.hpp"
#include "bulwark/consensus/key_scan.hpp"
#include "bulwark/consensus/workflow_client.hpp"
#include "keyed/table_reads.hpp"
#include "workflow_messages.hpp"

namespace bulwark {

namespace {

bool is_selected(const workflow_filter& filter, const workflow_record& record, std::int64_t now_ms) {
  const auto age_ms = std::max<std::int64_t>(now_ms - record.started_ms, 0);
  return record.state != workflow_state::none &&
         (filter.kind.empty() || detail::is_job_of_kind(record.kind, filter.kind)) &&
         (filter.states.empty() || std::ranges::contains(filter.states, record.state)) &&
         std::ranges::all_of(filter.tags,
                             [&](const auto& tag) { return std::ranges::contains(record.tags, tag); }) &&
         age_ms >= saturated_ms(filter.older_than) &&
         (filter.newer_than == duration::zero() || age_ms < saturated_ms(filter.newer_than));
}

/// The index and a scan have the same order and cursors, so a scan stands in while the index is not ready.
later<consensus::key_scan::scan_reply> read_candidates(const services& names, const workflow_filter& filter,
                                                       const std::string& after) {
  using namespace consensus;
  auto scan = bulwark::detail::scan_packed(names, workflows::instance_service,
                                           {.after = after, .limit = key_scan::page_size_max});
  if (filter.tags.empty()) return scan;
  auto query = key_query<workflow_record>{}
                   .where(&workflow_record::tags, filter.tags.front())
                   .limit(key_scan::page_size_max)
                   .untyped();
  query.after_key = keys::key_in_cursor(after);
  const auto continue_by_key = [scan](key_scan::scan_reply page) -> later<key_scan::scan_reply> {
    if (page.next.empty()) return page;
    if (page.keys.empty()) return scan;
    page.next = keys::cursor_after(page.keys.back().key);
    return page;
  };
  return bulwark::detail::find_packed(names, workflows::instance_service, query)
      .then(continue_by_key)
      .otherwise([scan](const caf::error&) { return scan; })
      .reads_only();
}

}  // namespace

later<workflow_page> list_workflows(const services& names, const workflow_filter& filter,
                                    const std::string& after) {
  const auto select = [filter](const consensus::key_scan::scan_reply& scanned,
                               const std::set<std::string>& dead_letters) -> caf::expected<workflow_page> {
    workflow_page page{.next = scanned.next};
    const auto now_ms = cluster_time().likely_ms;
    for (const auto& found : scanned.keys) {
      if (found.state.form.empty()) continue;
      auto record = detail::read_result<workflow_record>(found.state);
      if (!record) return record.error();
      if (record->state == workflow_state::running && dead_letters.contains(found.key)) {
        record->state = workflow_state::paused;
        record->pause_reason =
            "it kept crashing its node; use `workflows retry` or `workflows cancel --force`";
      }
      if (is_selected(filter, *record, now_ms)) page.workflows.push_back({found.key, std::move(*record)});
    }
    return page;
  };
  return when_all(read_candidates(names, filter, after), workflow_client{names}.dead_letters())
      .then(select)
      .reads_only();
}

}  // namespace bulwark
