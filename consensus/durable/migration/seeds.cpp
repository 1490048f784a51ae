// SPDX-License-Identifier: BSD-3-Clause
#include "migration/seeds.hpp"

#include "bulwark/actors/core/invariant.hpp"
#include "bulwark/consensus/group_machine.hpp"
#include "jobs/hosted_jobs.hpp"
#include "keyed/hosted_table.hpp"
#include "placement/control_machine.hpp"
#include "storage/keys/shard_split.hpp"

namespace bulwark::consensus::splits {

namespace {

/// The copy also has the layouts that the members have agreed on, so the new group need not negotiate.
std::unique_ptr<state_machine> copy_shards(const state_machine& source, seed& planted) {
  auto copy = keys::make_table_machine();
  const bool is_copied = copy->restore(source.save().value());
  BULWARK_INVARIANT(is_copied);
  auto& table = *keys::table_in(*copy);
  keys::keep_only(table, planted.shards);
  for (std::uint32_t shard = 0; shard < keys::shard_count && table.is_on_disk(); ++shard)
    if (migration::contains(planted.shards, shard))
      planted.prefixes.insert(keys::shard_names{table.placement.disk.id, shard}.prefix());
  return copy;
}

std::unique_ptr<state_machine> copy_without_jobs(state_machine& source) {
  // A snapshot that is being saved follows the jobs out of the table and back.
  auto& table = *jobs::jobs_in(source);
  auto left_out = std::exchange(table.kept.jobs, {});
  const auto saved = source.save();
  table.kept.jobs = std::move(left_out);

  auto copy = jobs::make_job_machine();
  const bool is_copied = copy->restore(saved.value());
  BULWARK_INVARIANT(is_copied);
  constexpr auto whole = migration::mask_of(0);
  jobs::jobs_in(*copy)->kept.migration_progress = {.is_partition = true, .copied = whole, .opened = whole};
  return copy;
}

}  // namespace

seed make_seed(const table_machines& tables, migration::shard_mask shards) {
  seed planted{shards};
  std::map<std::string, named_machines::factory> copies;
  for (const auto& [name, machine] : tables)
    copies[name] = [&planted, source = machine] { return copy_shards(*source, planted); };
  planted.state = make_partition_machine(std::move(copies))->save().value();
  return planted;
}

seed make_job_seed(const table_machines& tables) {
  seed planted{job_tables};
  std::map<std::string, named_machines::factory> copies;
  for (const auto& [name, machine] : tables) {
    const auto& table = *jobs::jobs_in(*machine);
    planted.prefixes.insert(jobs::stored_jobs::prefix_of(table.placement.table));
    planted.job_counts[name] = table.kept.jobs.size();
    copies[name] = [source = machine] { return copy_without_jobs(*source); };
  }
  planted.state = make_partition_machine(std::move(copies))->save().value();
  return planted;
}

std::unique_ptr<state_machine> make_partition_machine(std::map<std::string, named_machines::factory> tables) {
  return placement::with_pauses(std::make_unique<named_machines>(no_service(), std::move(tables)), {},
                                [](std::uint64_t) {});
}

}  // namespace bulwark::consensus::splits
