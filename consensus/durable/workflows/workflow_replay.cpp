// SPDX-License-Identifier: BSD-3-Clause
#include "workflow_replay.hpp"

#include <algorithm>
#include <limits>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/consensus/cluster_version.hpp"
#include "bulwark/consensus/core/workflow_groups.hpp"
#include "operation_checks.hpp"
#include "task_pool.hpp"

namespace bulwark::detail {

namespace workflows = consensus::workflows;
using workflows::entry_kind;
using workflows::entry_state;

namespace {

constexpr std::size_t compensations_max = 1000;
constexpr int swallowed_exceptions_max = 1000;
/// Earlier releases did not undo a task whose result was too large. This change tells their journals apart.
constexpr const char* undo_oversized_change = "bulwark.undo-oversized-results";

/// It does not derive from std::exception, so that ordinary handlers let it pass.
struct workflow_suspended {};

std::string mismatch_text(std::size_t position, const std::string& difference) {
  return "the code does not match the journal at entry " + std::to_string(position + 1) + ": " + difference +
         ". Deploy the earlier code, or guard the change with has_change()";
}

}  // namespace

std::string current_exception_text() {
  try {
    throw;
  } catch (const std::exception& problem) {
    return problem.what();
  } catch (...) {
    return "an exception of an unknown type";
  }
}

workflow_replay::workflow_replay(services node_services, std::shared_ptr<const workflow_kind> kind,
                                 std::string workflow_id)
    : names{std::move(node_services)}, id{std::move(workflow_id)}, kind_{std::move(kind)} {}

workflow_replay::~workflow_replay() {
  is_unwinding_ = true;
  if (fiber_.is_suspended()) fiber_.resume();
  if (!fiber_.is_suspended()) return;
  const auto text =
      "workflows of the kind " + kind_->types.input.name +
      " leak their local variables, because a loop swallows all exceptions; catch std::exception instead";
  complain(text, text);
}

void workflow_replay::resume(const workflows::workflow_record& record, workflows::update_run& request,
                             std::function<bool(std::uint64_t number)> is_running) {
  is_running_ = std::move(is_running);
  record_ = &record;
  request_ = &request;
  fiber_.resume();
  if (survey_ != survey::wanted) return;
  learn_missed_changes();
  fiber_.resume();
}

void workflow_replay::learn_missed_changes() {
  workflows::update_run ignored;
  workflow_replay whole_path{names, kind_, id};
  whole_path.survey_ = survey::is_survey;
  whole_path.resume(*record_, ignored, [](std::uint64_t) { return false; });
  missed_changes_.merge(whole_path.missed_changes_);
  survey_ = survey::done;
}

void workflow_replay::run_function() noexcept {
  try {
    workflow flow{*this};
    input_ = record_->input;
    auto result = with_schema(kind_->function(flow, input_));
    if (const auto problem = workflows::check_size("the workflow's result", result); !problem.empty())
      throw workflow_failed{problem};
    report_end(run_action::complete, {}, std::move(result));
  } catch (const workflow_failed& failure) {
    report_failure(failure.what());
  } catch (...) {
    if (is_unwinding_) return;
    report_failure(current_exception_text());
    request_->is_problem_internal = consensus::is_upgrade_finalized();
  }
}

void workflow_replay::add_tag(const std::string& tag) {
  require_active();
  if (tag.empty() || tag.size() > workflows::name_bytes_max)
    throw workflow_failed{"a tag has " + std::to_string(tag.size()) + " bytes; expected 1 to 200"};
  if (tags_.size() == workflows::tags_max && !tags_.contains(tag))
    throw workflow_failed{"a workflow can have at most 8 tags"};
  tags_.insert(tag);
  if (consensus::is_upgrade_finalized()) request_->tags.assign(tags_.begin(), tags_.end());
}

// -- suspension

void workflow_replay::require_active() {
  if (!fiber_.is_current()) throw workflow_failed{"a step must not use the operations of its workflow"};
  if (is_making_task_) throw workflow_failed{"the function of parallel_for() must only create a task"};
  if (!is_unwinding_) return;
  // The stack is abandoned if the function will never let the exception pass.
  if (++swallowed_exceptions_ > swallowed_exceptions_max || std::uncaught_exceptions() > 0) fiber_.suspend();
  throw workflow_suspended{};
}

void workflow_replay::suspend() {
  fiber_.suspend();
  require_active();
}

void workflow_replay::stop() {
  require_active();
  while (true) suspend();
}

// -- ends

std::size_t workflow_replay::journal_end() const {
  return is_seeking() ? record_->forward_end : record_->journal.size();
}

void workflow_replay::report_end(run_action action, std::string problem, packed value) {
  if (is_unwinding_) return;
  if (action != run_action::pause_on_mismatch && (position_ < journal_end() || is_seeking())) {
    const auto expected =
        position_ < journal_end() ? describe_entry(record_->journal[position_]) : "a compensation";
    const auto ending = problem.empty() ? "ends" : "fails (" + problem + ')';
    return report_end(run_action::pause_on_mismatch,
                      mismatch_text(position_, "the code " + ending + " where the journal has " + expected));
  }
  has_ended_ = true;
  request_->action = action;
  request_->problem = workflows::shortened(std::move(problem));
  request_->value = std::move(value);
  request_->compensations = compensations_;
}

void workflow_replay::report_failure(std::string problem) {
  report_end(is_in_compensation_ ? run_action::pause_compensation : run_action::fail, std::move(problem));
}

void workflow_replay::pause(const std::string& reason) {
  report_end(run_action::pause_on_mismatch, reason);
  stop();
}

void workflow_replay::pause_on_mismatch(std::size_t position, const std::string& difference) {
  pause(mismatch_text(position, difference));
}

void workflow_replay::pause_on_mismatch(const journal_entry& entry, const std::string& difference) {
  const auto& journal = record_->journal;
  const auto found = std::ranges::find(journal, entry.number, &journal_entry::number);
  pause_on_mismatch(static_cast<std::size_t>(found - journal.begin()),
                    "the result of " + describe_entry(entry) + " cannot be used: " + difference);
}

void workflow_replay::restart(const std::string& kind, packed input) {
  require_active();
  if (is_in_compensation_) throw workflow_failed{"a compensation must not call restart_with()"};
  if (kind != kind_->types.input.name)
    throw workflow_failed{"restart_with() got a " + kind + "; expected a " + kind_->types.input.name};
  if (const auto problem = workflows::check_size("the workflow's input", input); !problem.empty())
    throw workflow_failed{problem};
  report_end(run_action::restart, {}, std::move(input));
  stop();
}

bool workflow_replay::should_restart() const {
  // Journals depend on these numbers, so they must never change.
  return position_ >= 100 || replayed_bytes_ >= 32u << 10;
}

// -- operations

/// The operation has not failed, and the next deploy can correct its options. So nothing is compensated.
void workflow_replay::require_valid_options(const workflow_operation& operation) {
  if (const auto obstacle = find_obstacle(operation); !obstacle.empty()) pause(obstacle);
}

void workflow_replay::request_entries() {
  if (is_seeking())
    pause_on_mismatch(position_, "the code has " + describe_entry(operations_.front().entry) +
                                     " where the journal has a compensation");
  std::vector<workflows::new_entry> entries;
  for (const auto& operation : operations_) {
    if (!record_->is_cancelling()) require_valid_options(operation);
    entries.push_back(operation.entry);
  }
  if (auto problem = workflows::check_room(*record_, entries); !problem.empty()) {
    report_failure(std::move(problem));
    stop();
  }
  request_->entries = std::move(entries);
  suspend();
}

void workflow_replay::verify_entries() {
  const auto branches = operations_.size();
  for (std::size_t index = 0; index < branches; ++index) {
    const auto& wanted = operations_[index].entry;
    const auto& stored = record_->journal[position_ + index];
    const bool has_same_name = stored.name == wanted.name ||
                               (stored.kind == entry_kind::child && is_job_of_kind(stored.name, wanted.name));
    if (stored.kind != wanted.kind || !has_same_name || stored.branches != branches ||
        stored.is_race != wanted.is_race || stored.task_count != wanted.task_count)
      pause_on_mismatch(position_ + index, "the code has " + describe_entry(wanted, branches) +
                                               " where the journal has " +
                                               describe_entry(stored, stored.branches));
    if (!stored.is_pending()) continue;
    // The operation may have begun under valid options, so a cancellation must let it finish.
    if (record_->is_cancelling()) replace_invalid_options(operations_[index]);
    require_valid_options(operations_[index]);
  }
}

std::span<const workflows::journal_entry> workflow_replay::own_entries() const {
  return std::span{record_->journal}.subspan(position_, operations_.size());
}

std::vector<workflows::journal_entry> workflow_replay::await_entries() {
  if (position_ == journal_end()) request_entries();
  verify_entries();
  while (std::ranges::any_of(own_entries(), &journal_entry::is_pending)) suspend();
  return pass_entries();
}

std::vector<workflows::journal_entry> workflow_replay::pass_entries() {
  std::vector<journal_entry> entries{own_entries().begin(), own_entries().end()};
  position_ += entries.size();
  for (const auto& entry : entries) replayed_bytes_ += entry.size() - journal_entry{}.size();
  return entries;
}

void workflow_replay::register_compensations(const std::vector<journal_entry>& entries,
                                             const std::vector<workflow_operation>& operations) {
  std::vector<std::size_t> oversized;
  for (std::size_t index = 0; index < entries.size(); ++index) {
    if (!operations[index].compensation) continue;
    if (entries[index].state == entry_state::succeeded) on_failure(operations[index].compensation);
    if (workflows::has_oversized_result(entries[index])) oversized.push_back(index);
  }
  if (oversized.empty() || !can_take_change(undo_oversized_change)) return;
  if (position_ >= journal_end() && !consensus::is_upgrade_finalized()) return;
  operations_ = {{{entry_kind::change, undo_oversized_change}}};
  await_entries();
  for (const auto index : oversized) on_failure(operations[index].compensation);
}

std::vector<workflows::journal_entry> workflow_replay::execute(std::vector<workflow_operation> operations) {
  if (fiber_.is_current() && !is_making_task_) operations_ = std::move(operations);
  require_active();
  if (operations_.empty()) return {};
  for (auto& operation : operations_)
    if (const auto problem = prepare_operation(operation, operations_.size()); !problem.empty())
      throw workflow_failed{problem};
  auto entries = await_entries();
  register_compensations(entries, std::exchange(operations_, {}));
  throw_failures(entries);
  return entries;
}

void workflow_replay::throw_failures(const std::vector<journal_entry>& entries) {
  if (std::ranges::contains(entries, entry_state::cancelled, &journal_entry::state)) {
    report_failure({});
    stop();
  }
  for (const auto& entry : entries)
    if (entry.state == entry_state::failed) throw step_failed{describe_entry(entry), entry.problem};
}

void workflow_replay::await_pool(const task_pool& pool) {
  const auto is_in_progress = [this](const journal_entry& slot) {
    return slot.is_pending() || is_running_(slot.number);
  };
  for (is_in_pool_ = true;; suspend()) {
    for (std::size_t index = 0; index < operations_.size(); ++index)
      if (const auto task = own_entries()[index].task; operations_[index].entry.task != task)
        operations_[index] = pool.operation(task);
    verify_entries();
    const bool is_last = position_ + operations_.size() == record_->journal.size();
    if (is_last) request_->refills = pool.refills(*record_, is_in_progress);
    if (!request_->refills.empty() || std::ranges::any_of(own_entries(), is_in_progress)) continue;
    if (const auto next = workflows::next_pool_task(*record_); is_last && next)
      require_valid_options(pool.operation(*next));
    break;
  }
  is_in_pool_ = false;
}

std::vector<workflows::journal_entry> workflow_replay::execute_pool(
    std::size_t count, std::size_t concurrency, const std::function<workflow_operation(std::size_t)>& make) {
  require_active();
  if (count == 0) return {};
  if (count > std::numeric_limits<std::uint32_t>::max())
    throw workflow_failed{"parallel_for() got too many items"};
  const bool is_new = position_ == journal_end();
  if (is_new && !record_->is_cancelling() && (concurrency == 0 || concurrency > branches_max))
    pause("the concurrency of parallel_for() is " + std::to_string(concurrency) +
          "; expected 1 to 64. Deploy a valid one");
  if (!is_new && record_->journal[position_].task_count != count)
    pause_on_mismatch(position_, "the code has a parallel_for() of " + std::to_string(count) +
                                     " items where the journal has " +
                                     describe_entry(record_->journal[position_]));
  // A pool keeps its slots if a deploy changes the concurrency.
  const std::size_t slots = is_new ? std::clamp<std::size_t>(concurrency, 1, std::min(count, branches_max))
                                   : record_->journal[position_].branches;
  const auto make_guarded = [this, &make](std::size_t task) {
    is_making_task_ = true;
    const std::shared_ptr<void> reset{nullptr, [this](void*) { is_making_task_ = false; }};
    return make(task);
  };
  const task_pool pool{static_cast<std::uint32_t>(count), slots, compensations_max - compensations_.size(),
                       make_guarded};
  pool.require_room_for_compensations();
  operations_.clear();
  for (std::uint32_t task = 0; task < slots; ++task) operations_.push_back(pool.operation(task));
  if (is_new) request_entries();
  await_pool(pool);
  auto entries = pass_entries();
  pool.register_compensations(entries, [this](const std::function<void()>& undo) { on_failure(undo); });
  throw_failures(entries);
  if (workflows::started_tasks(entries) < count) {
    report_failure(workflows::check_room_for_refill(*record_));
    stop();
  }
  return entries;
}

void workflow_replay::on_failure(const std::function<void()>& compensation) {
  require_active();
  if (is_in_compensation_) throw workflow_failed{"a compensation must not call on_failure()"};
  if (compensations_.size() == compensations_max)
    throw workflow_failed{"a workflow may have at most 1000 compensations"};
  compensations_.push_back(static_cast<std::uint32_t>(position_));
  if (compensations_.size() != record_->compensations.size() || survey_ == survey::is_survey) return;
  if (compensations_ != record_->compensations)
    pause_on_mismatch(position_, "the calls of on_failure() have changed");
  is_in_compensation_ = true;
  position_ = record_->compensation_start;
  try {
    compensation();
    report_end(run_action::finish_compensation);
  } catch (...) {
    report_failure(current_exception_text());
  }
  stop();
}

bool workflow_replay::can_take_change(const std::string& name) const {
  if (position_ >= journal_end()) return !is_seeking() && !missed_changes_.contains(name);
  const auto& stored = record_->journal[position_];
  return stored.kind == entry_kind::change && stored.name == name;
}

bool workflow_replay::has_change(const std::string& name) {
  require_active();
  if (is_in_compensation_ && survey_ == survey::none) {
    survey_ = survey::wanted;
    suspend();
  }
  if (!can_take_change(name)) {
    missed_changes_.insert(name);
    return false;
  }
  execute({{{entry_kind::change, name}}});
  return true;
}

}  // namespace bulwark::detail
