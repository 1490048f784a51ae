// SPDX-License-Identifier: BSD-3-Clause
#include "migration/first_snapshot.hpp"

#include "bulwark/consensus/log_store.hpp"
#include "core/rows/reserved_rows.hpp"
#include "core/rows/row_snapshot.hpp"
#include "jobs/hosted_jobs.hpp"
#include "migration/seeds.hpp"

namespace bulwark::consensus::splits {

first_snapshot::first_snapshot(seed planted) : planted_{std::move(planted)} {
  if (planted_.job_counts.empty()) return;
  std::map<std::string, named_machines::factory> factories;
  for (const auto& entry : planted_.job_counts)
    factories[entry.first] = [this, name = entry.first] {
      auto table = jobs::make_job_machine();
      tables_[name] = &jobs::jobs_in(*table)->kept;
      return table;
    };
  machine_ = make_partition_machine(std::move(factories));
  if (!machine_->restore(planted_.state) || !machine_->understands())
    throw log_failure{log_error::failed, "this program cannot read the job tables of a newer release"};
}

large_map<std::string, jobs::job>& first_snapshot::jobs_of(const std::string& table) {
  return tables_.at(table)->jobs;
}

bool first_snapshot::is_complete() const {
  return std::ranges::all_of(planted_.job_counts, [this](const auto& entry) {
    return tables_.at(entry.first)->jobs.size() == entry.second;
  });
}

bool first_snapshot::next(bytes& piece) {
  constexpr std::size_t piece_bytes = 1u << 20;
  if (!cursor_) {
    if (has_rows()) piece += rows::row_snapshot_header(rows::first_rows_slot);
    if (!machine_) {
      piece += planted_.state;
      return false;
    }
    cursor_ = machine_->begin_save();
  }
  return cursor_->next(piece_bytes, piece);
}

}  // namespace bulwark::consensus::splits
