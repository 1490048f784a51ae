// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>
#include <set>
#include <span>

#include "bulwark/consensus/workflow_kind.hpp"
#include "fiber.hpp"

namespace bulwark::detail {

class task_pool;

/// Returns the text of the exception that is being handled.
[[nodiscard]] std::string current_exception_text();

/// Runs a workflow function against its journal, and says what the function wants next. It performs no
/// operation itself.
///
/// To run a compensation, it replays the function up to that call of on_failure(), so that the variables
/// which the compensation has captured exist.
class workflow_replay {
 public:
  using journal_entry = consensus::workflows::journal_entry;
  using run_action = consensus::workflows::run_action;

  workflow_replay(services node_services, std::shared_ptr<const workflow_kind> kind, std::string workflow_id);
  /// Unwinds the function's stack with an exception. Nothing that the function does from then on has any
  /// effect.
  ~workflow_replay();
  workflow_replay(const workflow_replay&) = delete;
  workflow_replay& operator=(const workflow_replay&) = delete;

  /// Runs the function until it must wait for entries or has ended. New entries, or the end, are added to
  /// `request`.
  /// @pre !has_ended(), and the entries of the previous request are in the journal.
  void resume(const consensus::workflows::workflow_record& record, consensus::workflows::update_run& request,
              std::function<bool(std::uint64_t number)> is_running);
  /// Returns whether resume() may be called while operations are running, to refill the slots of a pool.
  [[nodiscard]] bool is_in_pool() const { return is_in_pool_ && !has_ended_; }
  [[nodiscard]] bool has_ended() const { return has_ended_; }
  /// Returns the operation of a pending entry. It stays valid for as long as it is running.
  [[nodiscard]] const workflow_operation& operation_at(std::size_t position) const {
    return operations_.at(position - position_);
  }

  // The following functions implement the class workflow.

  std::vector<journal_entry> execute(std::vector<workflow_operation> operations);
  std::vector<journal_entry> execute_pool(std::size_t count, std::size_t concurrency,
                                          const std::function<workflow_operation(std::size_t)>& make);
  void on_failure(const std::function<void()>& compensation);
  void add_tag(const std::string& tag);
  [[nodiscard]] bool has_change(const std::string& name);
  [[nodiscard]] bool should_restart() const;
  [[noreturn]] void restart(const std::string& kind, packed input);
  /// Pauses the workflow, which then tries again at growing intervals.
  [[noreturn]] void pause(const std::string& reason);
  [[noreturn]] void pause_on_mismatch(const journal_entry& entry, const std::string& difference);

  const services names;
  const std::string id;

  [[nodiscard]] const std::string& kind_name() const { return kind_->types.input.name; }

 private:
  /// A compensation's replay stops early, so it does not see the later calls of has_change(). A survey is a
  /// second replay, which runs no compensation and goes on to the point of the failure.
  enum class survey : std::uint8_t { none, wanted, done, is_survey };

  void run_function() noexcept;
  void learn_missed_changes();
  /// Throws if the function may not perform an operation now.
  void require_active();
  void suspend();
  /// Returns whether the function is being replayed up to a compensation.
  [[nodiscard]] bool is_seeking() const { return record_->is_compensating() && !is_in_compensation_; }
  [[nodiscard]] std::size_t journal_end() const;
  [[noreturn]] void pause_on_mismatch(std::size_t position, const std::string& difference);
  void require_valid_options(const workflow_operation& operation);
  void request_entries();
  void verify_entries();
  /// Returns the entries of `operations_` once none of them is pending, and moves behind them.
  std::vector<journal_entry> await_entries();
  void await_pool(const task_pool& pool);
  [[nodiscard]] std::span<const journal_entry> own_entries() const;
  std::vector<journal_entry> pass_entries();
  /// Ends the function if an entry was cancelled, and throws the first failure.
  void throw_failures(const std::vector<journal_entry>& entries);
  void register_compensations(const std::vector<journal_entry>& entries,
                              const std::vector<workflow_operation>& operations);
  /// Returns whether the journal has this change at the current position, or can still record it there.
  [[nodiscard]] bool can_take_change(const std::string& name) const;
  /// Reports the end of the function or the compensation, or a mismatch if the journal goes on.
  void report_end(run_action action, std::string problem = {}, packed value = {});
  void report_failure(std::string problem);
  /// Suspends the function for good.
  [[noreturn]] void stop();

  const std::shared_ptr<const workflow_kind> kind_;
  const consensus::workflows::workflow_record* record_ = nullptr;
  consensus::workflows::update_run* request_ = nullptr;
  std::function<bool(std::uint64_t number)> is_running_;
  packed input_;
  std::size_t position_ = 0;
  std::size_t replayed_bytes_ = 0;
  std::vector<workflow_operation> operations_;  ///< The function is waiting for these.
  std::vector<std::uint32_t> compensations_;
  std::set<std::string> missed_changes_;  ///< has_change() has returned false for these.
  std::set<std::string> tags_;
  survey survey_ = survey::none;
  bool is_in_compensation_ = false;
  bool is_in_pool_ = false;
  bool is_making_task_ = false;
  bool has_ended_ = false;
  bool is_unwinding_ = false;
  int swallowed_exceptions_ = 0;
  fiber fiber_{[this] { run_function(); }};
};

}  // namespace bulwark::detail
