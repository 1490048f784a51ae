// SPDX-License-Identifier: BSD-3-Clause
#include "stored_jobs.hpp"

#include "bulwark/actors/core/invariant.hpp"
#include "core/rows/reserved_rows.hpp"
#include "core/src/job_values.hpp"

namespace bulwark::consensus::jobs {

namespace {

using disk_move::row_phase;

/// This bounds the time of one command. All replicas must use the same number.
constexpr std::size_t forgotten_jobs_max = 4096;

std::string value_name(std::uint64_t table, std::uint64_t job_number, job_value which) {
  return stored_jobs::prefix_of(table) + rows::sortable_number(job_number) + static_cast<char>(which);
}

}  // namespace

std::string stored_jobs::prefix_of(std::uint64_t table) {
  std::string prefix{"j"};
  wire_writer{prefix}.write(table, std::uint8_t{0});
  return prefix;
}

void stored_jobs::read_values(std::uint64_t table, const rows::row_view& source, job& stored) {
  for (const auto& [value, which] :
       {std::pair{&stored.input, job_value::message}, std::pair{&stored.output, job_value::result}}) {
    if (!is_placeholder(*value)) continue;
    auto found = source.get(value_name(table, stored.number, which));
    if (!found || found->size() != stored_size(*value))
      throw rows::damaged_row{"the message or result of a job is missing"};
    set_bytes(*value, *std::move(found));
  }
}

stored_jobs::row_values::row_values(stored_jobs& table) : table_{table} {
  if (table.placement.phase == row_phase::memory) return;
  BULWARK_INVARIANT(table.sink != nullptr);
  table.use_store(this);
}

void stored_jobs::row_values::put(std::uint64_t job_number, job_value which, std::string_view bytes) {
  table_.sink->put(value_name(table_.placement.table, job_number, which), bytes);
}

void stored_jobs::row_values::erase(std::uint64_t job_number, job_value which) {
  table_.sink->erase(value_name(table_.placement.table, job_number, which));
}

disk_move::move_progress stored_jobs::apply(const disk_move::move_rows& command) {
  const bool is_leaving = kept.migration_progress.frozen != 0;
  if (placement.phase == row_phase::memory && command.table != 0 && !is_leaving && sink)
    placement = {row_phase::copying, command.table};
  if (placement.phase == row_phase::copying) {
    row_values values{*this};
    placement.next = store_values_from(placement.next, command.bytes);
    if (placement.next.empty()) placement.phase = row_phase::disk;
  }
  return {.phase = placement.phase, .is_leaving = is_leaving, .knows_rows = true};
}

void stored_jobs::drop_rows() {
  if (placement.phase != row_phase::memory)
    rows::drop_range(*sink, rows::names_with(prefix_of(placement.table)));
}

void stored_jobs::give_away() {
  constexpr auto whole = migration::mask_of(0);
  // The migration by pages leaves a held table alone.
  kept.migration_progress = {.frozen = whole, .held = whole, .moved = whole};
}

bool stored_jobs::forget_some() {
  erase_first(forgotten_jobs_max);
  if (!kept.jobs.empty()) return false;
  kept.migration_progress.erased |= std::exchange(kept.migration_progress.held, 0);
  return true;
}

std::optional<std::uint64_t> stored_jobs::disk_bytes() const {
  if (placement.phase == row_phase::memory) return std::nullopt;
  return stored_bytes();
}

}  // namespace bulwark::consensus::jobs
