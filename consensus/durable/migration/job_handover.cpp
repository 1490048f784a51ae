// SPDX-License-Identifier: BSD-3-Clause
#include "migration/job_handover.hpp"

#include "bulwark/consensus/core/wire.hpp"
#include "core/src/page_walker.hpp"
#include "jobs/hosted_jobs.hpp"

namespace bulwark::consensus::splits {

using disk_move::row_phase, jobs::jobs_in;

table_machines job_tables_in(const named_machines& states) {
  table_machines found;
  for (const auto& [name, machine] : states.machines())
    if (jobs_in(*machine)) found.emplace(name, machine.get());
  return found;
}

std::string find_moving_table(const table_machines& tables) {
  for (const auto& [name, machine] : tables)
    if (jobs_in(*machine)->placement.phase == row_phase::copying) return name;
  return {};
}

seed seal_jobs(table_machines tables) {
  std::erase_if(tables,
                [](const auto& entry) { return jobs_in(*entry.second)->placement.phase != row_phase::disk; });
  auto planted = make_job_seed(tables);
  for (const auto& [name, machine] : tables) jobs_in(*machine)->give_away();
  return planted;
}

bool forget_jobs(const table_machines& tables, const seed& planted) {
  return std::ranges::all_of(tables, [&](const auto& entry) {
    auto& table = *jobs_in(*entry.second);
    // A table of that name may have been dropped and created again.
    const bool is_sealed = planted.prefixes.contains(jobs::stored_jobs::prefix_of(table.placement.table));
    return !is_sealed || table.forget_some();
  });
}

/// The page names its layout, because a query may be answered by the leader, which may run another release.
bytes encode_jobs_from(state_machine& table, const std::string& id) {
  jobs::job_page page;
  migration::page_walker walker{{.key = id}};
  walker.walk(jobs_in(table)->kept.jobs, [&](const std::string& next_id, const jobs::job& stored) {
    page.content.jobs.emplace_hint(page.content.jobs.end(), next_id, stored);
    return jobs::stored_jobs::weight_of(next_id, stored);
  });
  page.to = walker.next();
  page.is_last = walker.is_finished();
  bytes encoded;
  wire_writer{encoded}.write(form_of<jobs::job_page>()->text());
  consensus::detail::append_inspected(encoded, page);
  return encoded;
}

std::optional<jobs::job_page> decode_jobs(std::string_view encoded) {
  wire_reader in{encoded};
  const auto layout = object_form::parse(in.take<std::string>());
  jobs::job_page page;
  if (!layout || read_as(encoded.substr(encoded.size() - in.left()), page, &layout->root()) != reading::whole)
    return std::nullopt;
  return page;
}

}  // namespace bulwark::consensus::splits
