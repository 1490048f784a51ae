// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <vector>

#include "bulwark/consensus/workflow_task.hpp"

namespace bulwark::detail {

/// Creates the tasks of one call of workflow::parallel_for() when they are needed.
class task_pool {
 public:
  using journal_entry = consensus::workflows::journal_entry;
  using factory = std::function<workflow_operation(std::size_t)>;

  /// Only the first `undoable_max` tasks may have a compensation.
  task_pool(std::uint32_t count, std::size_t slots, std::size_t undoable_max, factory make)
      : count_{count}, slots_{slots}, undoable_max_{undoable_max}, make_{std::move(make)} {}

  /// Throws workflow_failed before any task has run, if the limit would stop the pool halfway.
  void require_room_for_compensations() const;

  /// Other tasks may be running, so a task that cannot be created becomes a step that fails with the cause.
  [[nodiscard]] workflow_operation operation(std::uint32_t task) const;

  /// Returns the next tasks for the slots that have succeeded, up to one with invalid options.
  /// @pre The pool is the journal's last group.
  [[nodiscard]] std::vector<consensus::workflows::slot_refill> refills(
      const consensus::workflows::workflow_record& record,
      const std::function<bool(const journal_entry&)>& is_in_progress) const;

  /// Passes on the compensations of all tasks that have had their effect.
  void register_compensations(const std::vector<journal_entry>& slots,
                              const std::function<void(const std::function<void()>&)>& on_failure) const;

 private:
  [[nodiscard]] std::string compensation_limit_text() const;

  const std::uint32_t count_;
  const std::size_t slots_;
  const std::size_t undoable_max_;
  const factory make_;
};

}  // namespace bulwark::detail
