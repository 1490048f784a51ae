// SPDX-License-Identifier: BSD-3-Clause
#include "workflow_replay.hpp"

#include <algorithm>
#include <span>

#include "bulwark/actors/complaints.hpp"
#include "transactions/transaction_attempt.hpp"

namespace bulwark::detail {

namespace workflows = consensus::workflows;
using workflows::entry_kind;
using workflows::entry_state;

namespace {

constexpr std::size_t branches_max = 64;
constexpr std::size_t compensations_max = 1000;
constexpr int swallowed_exceptions_max = 1000;
/// Earlier releases did not undo a task whose result was too large. This change tells their journals apart.
constexpr const char* undo_oversized_change = "bulwark.undo-oversized-results";

/// It does not derive from std::exception, so that ordinary handlers let it pass.
struct workflow_suspended {};

template <class Entry>
std::string describe_entry(const Entry& entry, std::size_t branches = 1) {
  auto text = std::string{"the "} + to_string(entry.kind);
  if (!entry.name.empty()) text += " \"" + entry.name + '"';
  if (branches > 1) text += " among " + std::to_string(branches) + " parallel tasks";
  return text;
}

std::string check_operation(const workflow_operation& operation, std::size_t branches) {
  if (branches > branches_max) return "parallel() takes at most 64 tasks";
  if (operation.entry.kind != entry_kind::call && operation.entry.name.size() > workflows::name_bytes_max)
    return "its name is longer than 200 bytes";
  return workflows::check_size("its input", operation.entry.input, workflows::value_limit(branches));
}

/// `{.delays = {.initial = 30s}}` brings the general default of the longest delay, which is far shorter.
void derive_longest_delay(backoff_options& delays) {
  if (delays.max == backoff_options{}.max && delays.initial > delays.max)
    delays.max = std::max(delays.initial, step_options{}.delays.max);
}

std::string check_options(const workflow_operation& operation) {
  const auto& options = operation.options;
  if (options.attempts == 0) return "attempts is 0; expected 1 or more";
  if (options.timeout <= duration::zero() || options.timeout > step_timeout_max)
    return "timeout is out of range; expected above zero, and at most 12 hours";
  if (auto problem = options.delays.validate(); !problem.empty()) return problem;
  if (operation.transaction.timeout <= duration::zero())
    return "timeout is out of range; expected above zero";
  return check_attempt_timeout(operation.transaction);
}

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

void workflow_replay::resume(const workflows::workflow_record& record, workflows::update_run& request) {
  record_ = &record;
  request_ = &request;
  fiber_.resume();
}

void workflow_replay::run_function() noexcept {
  try {
    workflow flow{*this};
    input_ = record_->input;
    auto result = with_schema(kind_->function(flow, input_));
    if (const auto problem = workflows::check_size("the workflow's result", result); !problem.empty())
      throw workflow_failed{problem};
    report_end(run_action::complete, {}, std::move(result));
  } catch (...) {
    if (!is_unwinding_) report_failure(current_exception_text());
  }
}

// -- suspension

void workflow_replay::require_active() {
  if (!fiber_.is_current()) throw workflow_failed{"a step must not use the operations of its workflow"};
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
  if (const auto problem = check_options(operation); !problem.empty())
    pause("the options of " + describe_entry(operation.entry) + " are invalid: " + problem +
          ". Deploy valid options");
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
    if (stored.kind != wanted.kind || !has_same_name || stored.branches != branches)
      pause_on_mismatch(position_ + index, "the code has " + describe_entry(wanted, branches) +
                                               " where the journal has " +
                                               describe_entry(stored, stored.branches));
    if (stored.is_pending()) require_valid_options(operations_[index]);
  }
}

std::vector<workflows::journal_entry> workflow_replay::await_entries() {
  const auto branches = operations_.size();
  if (position_ == journal_end()) request_entries();
  verify_entries();
  const auto own_entries = [&] { return std::span{record_->journal}.subspan(position_, branches); };
  while (std::ranges::any_of(own_entries(), &journal_entry::is_pending)) suspend();

  std::vector<journal_entry> entries{own_entries().begin(), own_entries().end()};
  position_ += branches;
  for (const auto& entry : entries)
    replayed_bytes_ += entry.name.size() + entry.value.size() + entry.problem.size();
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
  operations_ = {{{entry_kind::change, undo_oversized_change}}};
  await_entries();
  for (const auto index : oversized) on_failure(operations[index].compensation);
}

std::vector<workflows::journal_entry> workflow_replay::execute(std::vector<workflow_operation> operations) {
  if (fiber_.is_current()) operations_ = std::move(operations);
  require_active();
  if (operations_.empty()) return {};
  for (auto& operation : operations_) {
    derive_longest_delay(operation.options.delays);
    if (const auto problem = check_operation(operation, operations_.size()); !problem.empty())
      throw workflow_failed{describe_entry(operation.entry) + " is invalid: " + problem};
  }
  auto entries = await_entries();
  register_compensations(entries, std::exchange(operations_, {}));
  if (std::ranges::count(entries, entry_state::cancelled, &journal_entry::state) > 0) {
    report_failure({});
    stop();
  }
  for (const auto& entry : entries)
    if (entry.state == entry_state::failed) throw step_failed{describe_entry(entry), entry.problem};
  return entries;
}

void workflow_replay::on_failure(const std::function<void()>& compensation) {
  require_active();
  if (is_in_compensation_) throw workflow_failed{"a compensation must not call on_failure()"};
  if (compensations_.size() == compensations_max)
    throw workflow_failed{"a workflow may have at most 1000 compensations"};
  compensations_.push_back(static_cast<std::uint32_t>(position_));
  if (compensations_.size() != record_->compensations.size()) return;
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
  if (!can_take_change(name)) {
    missed_changes_.insert(name);
    return false;
  }
  execute({{{entry_kind::change, name}}});
  return true;
}

}  // namespace bulwark::detail
