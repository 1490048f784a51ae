// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/replicated_jobs.hpp"
#include "partitions/move_messages.hpp"
#include "storage/actors/table_machine.hpp"
#include "storage/jobs/stored_jobs.hpp"

namespace bulwark::consensus::jobs {

BULWARK_FIELDS(value_placement)

/// The job table that nodes replicate. It extends replicated_job_table by version 5, with which values can be
/// on disk. Queries return them whole, but a handout has their placeholders.
struct hosted_jobs : stored_jobs {
  using commands = message_list<submit, exchange, steer, migration::step, job_page, disk_move::move_rows>;
  using queries = replicated_job_table::queries;
  static constexpr std::string_view baseline_forms = replicated_job_table::baseline_forms;

  /// A query that must read the disk gets an empty reply, and leaves the real one in `deferred`.
  using stored_jobs::answer;
  [[nodiscard]] listing answer(const find& query) const;
  [[nodiscard]] listing answer(const list& query) const;
  [[nodiscard]] job_page answer(const migration::read_page& query) const;

  std::unique_ptr<state_cursor> begin_save(const form_part& schema);
  std::unique_ptr<state_restorer> begin_restore(const form_part& schema);

  mutable rows::deferred_reply deferred{};
};
BULWARK_OBJECT(hosted_jobs, BULWARK_FIELD(kept), BULWARK_FIELD(placement))

/// Returns a machine for the table that takes no part in negotiations.
[[nodiscard]] std::unique_ptr<state_machine> make_job_machine();
/// Returns the table of such a machine, also after with_job_rows(), or null if it has no hosted_jobs.
[[nodiscard]] hosted_jobs* jobs_in(state_machine& machine);
/// Lets such a machine use the rows of its replica.
[[nodiscard]] std::unique_ptr<state_machine> with_job_rows(std::unique_ptr<state_machine> machine);

}  // namespace bulwark::consensus::jobs
