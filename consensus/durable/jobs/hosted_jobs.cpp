// SPDX-License-Identifier: BSD-3-Clause
#include "hosted_jobs.hpp"

#include "bulwark/consensus/cluster_version.hpp"
#include "bulwark/consensus/large_state.hpp"
#include "core/src/job_values.hpp"

namespace bulwark::consensus::jobs {

namespace {

void visit_jobs(listing& reply, const auto& visit) { std::ranges::for_each(reply.jobs, visit); }
void visit_jobs(job_page& reply, const auto& visit) {
  for (auto& [id, stored] : reply.content.jobs) visit(stored);
}

template <class Reply>
Reply with_values(const hosted_jobs& table, Reply reply) {
  std::size_t bytes_to_read = 0;
  visit_jobs(reply, [&](const job& stored) { bytes_to_read += stored_size(stored); });
  if (bytes_to_read == 0) return reply;
  table.deferred = rows::reply_from_disk(
      [id = table.placement.table, reply = std::move(reply)](const rows::row_view& source) {
        auto whole = reply;
        visit_jobs(whole, [&](job& stored) { stored_jobs::read_values(id, source, stored); });
        return whole;
      });
  return {};
}

class job_machine final : public rows::typed_table_machine<hosted_jobs> {
 public:
  using typed_table_machine::typed_table_machine;

  [[nodiscard]] hosted_jobs& table() { return table_; }
};

}  // namespace

listing hosted_jobs::answer(const find& query) const { return with_values(*this, job_table::answer(query)); }

listing hosted_jobs::answer(const list& query) const { return with_values(*this, job_table::answer(query)); }

job_page hosted_jobs::answer(const migration::read_page& query) const {
  return with_values(*this, job_table::answer(query));
}

std::unique_ptr<state_cursor> hosted_jobs::begin_save(const form_part& schema) {
  return consensus::detail::save_with_placement(kept, placement, schema);
}

std::unique_ptr<state_restorer> hosted_jobs::begin_restore(const form_part& schema) {
  return consensus::detail::restore_with_placement(kept, placement, schema);
}

std::unique_ptr<state_machine> make_job_machine() {
  return std::make_unique<replicated_machine<hosted_jobs>>();
}

hosted_jobs* jobs_in(state_machine& machine) {
  if (auto* const wrapped = dynamic_cast<job_machine*>(&machine)) return &wrapped->table();
  auto* const typed = dynamic_cast<replicated_machine<hosted_jobs>*>(&machine);
  return typed ? &typed->state_to_edit() : nullptr;
}

std::unique_ptr<state_machine> with_job_rows(std::unique_ptr<state_machine> machine) {
  return std::make_unique<job_machine>(std::move(machine));
}

replicated_state table_state(std::string name) {
  hold_back_layouts(consensus::detail::forms_of<hosted_jobs>(),
                    consensus::detail::forms_of<replicated_job_table>().text());
  auto state = replicate<hosted_jobs>(std::move(name));
  state.machine = [make = std::move(state.machine)] { return with_job_rows(make()); };
  return state;
}

}  // namespace bulwark::consensus::jobs
