// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/job_table.hpp"
#include "job_values.hpp"
#include "page_walker.hpp"

// Moves a job table to another group.
namespace bulwark::consensus::jobs {

namespace {

/// The leases move with the jobs, so running attempts continue.
void copy_all_but_jobs(const records& source, records& target) {
  // This binding stops compiling if a field is added.
  const auto& [jobs, kinds, roll, numbers, bytes_max, schemas, exiting_runners, last_eviction_ms,
               failures_max, progress] = source;
  target.kinds = kinds;
  target.roll = roll;
  target.numbers = numbers;
  target.bytes_max = bytes_max;
  target.schemas = schemas;
  target.exiting_runners = exiting_runners;
  target.last_eviction_ms = last_eviction_ms;
  target.failures_max = failures_max;
}

}  // namespace

migration::progress job_table::apply(const migration::step& command) {
  if (command.shard == 0 && kept.migration_progress.apply(command.requested, 0, false)) erase_page();
  return kept.migration_progress;
}

migration::progress job_table::apply(const job_page& page) {
  if (kept.migration_progress.accept_page(page.from, page.to, page.is_last)) import_page(page);
  return kept.migration_progress;
}

job_page job_table::answer(const migration::read_page& query) const {
  kept.migration_progress.require_frozen(query.from.shard);
  return page_at(query.from);
}

job_page job_table::page_at(const migration::position& from) const {
  job_page page{from};
  migration::page_walker walker{from};
  walker.walk(kept.jobs, [&](const std::string& id, const job& stored) {
    page.content.jobs.emplace_hint(page.content.jobs.end(), id, stored);
    return weight_of(id, stored) + stored_size(stored);
  });
  page.to = walker.next();
  page.is_last = walker.is_finished();
  if (page.is_last) copy_all_but_jobs(kept, page.content);
  return page;
}

void job_table::import_page(const job_page& page) {
  for (const auto& [id, stored] : page.content.jobs)
    if (!kept.jobs.contains(id)) insert(id, stored);
  if (page.is_last) copy_all_but_jobs(page.content, kept);
}

void job_table::erase_page() {
  const auto page = page_at({});
  for (const auto& [id, stored] : page.content.jobs) erase(*kept.jobs.find(id));
  kept.migration_progress.note_erased({}, page.is_last);
}

void job_table::erase_first(std::size_t count) {
  for (; count > 0 && !kept.jobs.empty(); --count) erase(*kept.jobs.begin());
}

void job_table::take_back(const job_table& partition, std::uint32_t /*shard*/) {
  while (!kept.jobs.empty()) erase_page();
  for (job_page page; !page.is_last;) {
    page = partition.page_at(page.to);
    import_page(page);
  }
}

}  // namespace bulwark::consensus::jobs
