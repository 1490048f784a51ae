// SPDX-License-Identifier: BSD-3-Clause
#include "table_hooks.hpp"

#include "jobs/hosted_jobs.hpp"
#include "keyed/hosted_table.hpp"
#include "keyed/table_replicas.hpp"
#include "migration/movable_tables.hpp"
#include "responses/response_table.hpp"

namespace bulwark::consensus::rows {

namespace {

std::unique_ptr<state_machine> adopt_table(const std::string& name) {
  if (name == responses::stored_responses::state_name) return responses::with_rows(responses::make_machine());
  const auto table = partitions::find_movable_table(name);
  if (!table) return nullptr;
  return table->has_keys ? keys::share_with_hosts(name, keys::make_table_machine())
                         : jobs::with_job_rows(jobs::make_job_machine());
}

}  // namespace

bool may_have_rows(const std::string& state) {
  return state == responses::stored_responses::state_name || partitions::find_movable_table(state);
}

state_hooks hooks_for_tables(row_access& rows, std::shared_ptr<storage_status> status) {
  const auto attach = [&rows, status = std::move(status)](state_machine& machine) {
    if (auto* const table = dynamic_cast<table_machine*>(&machine)) table->attach(rows, status);
  };
  const auto drop = [](state_machine& machine) {
    if (auto* const table = dynamic_cast<table_machine*>(&machine)) table->drop_rows();
  };
  return {adopt_table, attach, drop};
}

}  // namespace bulwark::consensus::rows
