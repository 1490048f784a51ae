// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>
#include <span>

#include "bulwark/consensus/core/workflow_record.hpp"

/// The rules for entries that run in parallel as a race or as a pool. Only the last group of a journal can be
/// unfinished. This header is internal and is not installed.
namespace bulwark::consensus::workflows {

/// Returns the entry for one branch of a group.
[[nodiscard]] journal_entry entry_for(const new_entry& request, std::size_t branches);

[[nodiscard]] std::span<journal_entry> last_group(workflow_record& record);
[[nodiscard]] std::span<const journal_entry> last_group(const workflow_record& record);

/// If the last group is a race that one of its entries can end, this skips all the others. The signal that
/// arrived first wins, and otherwise the timer that was due first.
void decide_race(workflow_record& record, std::int64_t now_ms);

/// Returns the task that the last group may start next, if it is a pool. A pool starts no more tasks once one
/// has failed, the workflow is cancelled, or the journal is full.
[[nodiscard]] std::optional<std::uint32_t> next_pool_task(const workflow_record& record);

/// Returns whether the last group is a pool that waits for a worker to refill a slot.
[[nodiscard]] bool needs_refill(const workflow_record& record);

/// Returns how many tasks the pool with these slots has started.
[[nodiscard]] std::uint32_t started_tasks(std::span<const journal_entry> slots);

/// Returns the results that the slot's next entry must keep.
[[nodiscard]] std::vector<task_result> results_of_slot(journal_entry finished);

/// Returns the results of a pool that has succeeded, in the order of its tasks.
[[nodiscard]] std::vector<task_result> results_of_pool(const std::vector<journal_entry>& slots);

}  // namespace bulwark::consensus::workflows
