// SPDX-License-Identifier: BSD-3-Clause
#include "task_pool.hpp"

#include <set>

#include "bulwark/consensus/core/workflow_groups.hpp"
#include "operation_checks.hpp"
#include "workflow_replay.hpp"

namespace bulwark::detail {

namespace workflows = consensus::workflows;

std::string task_pool::compensation_limit_text() const {
  return "a workflow may have at most 1000 compensations, so only the first " +
         std::to_string(undoable_max_) +
         " items of this parallel_for() may use undone_by(); divide the items among child workflows";
}

void task_pool::require_room_for_compensations() const {
  if (count_ > undoable_max_ && make_(undoable_max_).compensation)
    throw workflow_failed{compensation_limit_text()};
}

workflow_operation task_pool::operation(std::uint32_t task) const {
  workflow_operation made;
  std::string problem;
  try {
    made = make_(task);
    problem = prepare_operation(made, slots_);
  } catch (...) {
    problem = current_exception_text();
  }
  if (problem.empty() && made.compensation && task >= undoable_max_) problem = compensation_limit_text();
  if (!problem.empty())
    made = step_task("task " + std::to_string(task), [problem] { throw std::runtime_error{problem}; },
                     {.attempts = 1})
               .operation;
  made.entry.task_count = count_;
  made.entry.task = task;
  return made;
}

std::vector<workflows::slot_refill> task_pool::refills(
    const workflows::workflow_record& record,
    const std::function<bool(const journal_entry&)>& is_in_progress) const {
  std::vector<workflows::slot_refill> refills;
  auto next = workflows::next_pool_task(record).value_or(count_);
  for (const auto& slot : std::span{record.journal}.last(slots_)) {
    if (next == count_ || is_in_progress(slot)) continue;
    auto task = operation(next++);
    if (!find_obstacle(task).empty()) break;
    refills.push_back({slot.number, std::move(task.entry)});
  }
  return refills;
}

void task_pool::register_compensations(
    const std::vector<journal_entry>& slots,
    const std::function<void(const std::function<void()>&)>& on_failure) const {
  std::set<std::uint32_t> without_effect;
  for (const auto& slot : slots)
    if (slot.state != workflows::entry_state::succeeded && !workflows::has_oversized_result(slot))
      without_effect.insert(slot.task);
  const auto end = std::min<std::size_t>(workflows::started_tasks(slots), undoable_max_);
  for (std::uint32_t task = 0; task < end; ++task) {
    if (without_effect.contains(task)) continue;
    if (const auto undo = operation(task).compensation) on_failure(undo);
  }
}

}  // namespace bulwark::detail
