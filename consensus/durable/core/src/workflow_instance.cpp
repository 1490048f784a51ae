// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/workflow_instance.hpp"

#include <algorithm>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/core/saturated_time.hpp"
#include "bulwark/consensus/core/workflow_groups.hpp"
#include "workflow_delays.hpp"

namespace bulwark::consensus::workflows {

namespace {

/// Above this size, the entries of finished compensations are dropped. Only operators would read them.
constexpr std::size_t compensation_history_bytes_max = 64u << 10;
constexpr const char* cancellation_text = "the workflow was cancelled";

}  // namespace

bool workflow_instance::start(const start_workflow& request, std::uint64_t nonce) {
  if (request.resumes) resume_for_parent(request.parent);
  if (request.resumes || record_.state != workflow_state::none) return false;
  record_ = {.kind = request.kind,
             .state = workflow_state::waiting,
             .nonce = nonce,
             .input = request.input,
             .started_ms = now_ms_,
             .parent = request.parent,
             .signals = std::move(record_.signals)};
  return true;
}

// -- runs

void workflow_instance::claim(const claim_run& request) {
  if (record_.state != workflow_state::running || request.nonce != record_.nonce ||
      request.run != record_.run)
    return;
  if (request.is_direct() || request.token <= record_.token) return;
  if (record_.token != 0) note_takeover();
  record_.token = request.token;
  record_.sequence = 0;
}

void workflow_instance::note_takeover() {
  record_.is_taken_over = true;
  // A call may crash the worker's node and other nodes in turn. Its job alone is dead-lettered for the
  // former.
  for (auto& entry : last_group(record_))
    if (is_finalized_ && entry.is_runnable() && entry.crashes + 1 < crash_policy::dead_letter_after)
      ++entry.crashes;
}

void workflow_instance::update(const update_run& request) {
  if (request.token == record_.token && request.action == run_action::hand_over) return hand_over(false);
  if (request.token != record_.token || request.sequence <= record_.sequence) return;
  record_.sequence = request.sequence;
  record_.is_taken_over = false;
  if (request.action != run_action::pause_on_mismatch) record_.mismatches = 0;
  for (const auto& result : request.results) apply_result(record_, result, now_ms_);
  add_tags(record_, request.tags);
  for (const auto& next : request.refills) refill(next);
  for (const auto& entry : request.entries) append(entry, request.entries.size());
  act(request);
}

void workflow_instance::hand_over(bool is_node_lost) {
  if (!record_.has_direct_run()) return;
  // A run that has never saved has begun no operation, so the job need not wait for it.
  if (record_.sequence > 0) note_takeover();
  record_.token = 0;
  effects_.run_crashes = is_node_lost ? 1 : 0;
  effects_.run = claim_run{id_, record_.nonce, record_.run};
}

void workflow_instance::append(const new_entry& request, std::size_t branches) {
  auto& entry = record_.journal.emplace_back(entry_for(request, branches));
  if (record_.is_cancelling()) {
    entry.state = entry_state::cancelled;
    return;
  }
  if (request.after_ms >= 0)
    entry.due_ms = std::min(std::max(now_ms_ + request.after_ms, request.at_ms), latest_time_ms);
  begin(entry);
}

void workflow_instance::refill(const slot_refill& request) {
  const auto slots = last_group(record_);
  const auto slot = std::ranges::find(slots, request.number, &journal_entry::number);
  if (slot == slots.end() || slot->state != entry_state::succeeded ||
      next_pool_task(record_) != request.entry.task)
    return;
  auto results = results_of_slot(std::move(*slot));
  *slot = entry_for(request.entry, slots.size());
  slot->earlier_results = std::move(results);
  begin(*slot);
}

void workflow_instance::begin(journal_entry& entry) {
  entry.number = ++record_.last_number;
  if (is_finalized_) entry.started_ms = now_ms_;
  entry.has_opaque_key = is_finalized_;
  if (entry.kind == entry_kind::change) entry.state = entry_state::succeeded;
  if (entry.kind == entry_kind::child)
    effects_.messages.emplace_back(
        unique_name(entry.name, record_.nonce, entry.number),
        start_workflow{entry.name, entry.value, {id_, record_.nonce, entry.number}});
}

void workflow_instance::act(const update_run& request) {
  switch (request.action) {
    case run_action::proceed:
    case run_action::hand_over: return;
    case run_action::release: return release(workflow_state::waiting);
    case run_action::complete:
      if (record_.is_cancelled) return fail(request);
      record_.result = request.value;
      return finish(workflow_state::completed);
    case run_action::fail: return fail(request);
    case run_action::restart:
      if (record_.is_cancelled) return fail(request);
      record_.input = request.value;
      record_.journal.clear();
      return release(workflow_state::waiting);
    case run_action::finish_compensation: record_.compensations.pop_back(); return begin_next_compensation();
    case run_action::pause_compensation: return pause("a compensation has failed: " + request.problem);
    case run_action::pause_on_mismatch:
      // Another node, or this one after the next deploy, may have the right code.
      record_.resume_ms = now_ms_ + mismatch_delay_ms(record_.mismatches++);
      return pause(request.problem);
  }
}

void workflow_instance::release(workflow_state state) {
  record_.state = state;
  record_.token = 0;
}

void workflow_instance::pause(const std::string& reason) {
  record_.pause_reason = shortened(reason);
  release(workflow_state::paused);
}

// -- the end

void workflow_instance::fail(const update_run& request) {
  record_.problem = record_.is_cancelled ? cancellation_text : shortened(request.problem);
  record_.is_problem_internal = request.is_problem_internal && !record_.is_cancelled;
  record_.compensations = request.compensations;
  record_.forward_end = static_cast<std::uint32_t>(record_.journal.size());
  begin_next_compensation();
}

void workflow_instance::begin_next_compensation() {
  if (!record_.is_compensating())
    return finish(record_.is_cancelled ? workflow_state::cancelled : workflow_state::failed);
  if (record_.journal_bytes() > compensation_history_bytes_max) record_.journal.resize(record_.forward_end);
  record_.compensation_start = static_cast<std::uint32_t>(record_.journal.size());
}

void workflow_instance::finish(workflow_state state) {
  release(state);
  record_.compensations.clear();
  if (state != workflow_state::failed) record_.signals.clear();  // A failed workflow may be resumed.
  record_.pause_reason.clear();
  record_.resume_ms = 0;
  const auto& parent = record_.parent;
  if (parent.id.empty()) return;
  const auto outcome = state == workflow_state::completed ? entry_state::succeeded : entry_state::failed;
  entry_result result{parent.nonce, parent.entry, outcome, record_.result, record_.problem};
  result.is_problem_internal = has_internal_problem(record_);
  result.is_child_resumable =
      is_finalized_ && (state == workflow_state::completed || check_resumable(record_).empty());
  effects_.messages.emplace_back(parent.id, std::move(result));
}

// -- messages from outside

void workflow_instance::receive(const entry_result& result) {
  // The failure of a child may be this workflow's own cancellation, which the function must not catch. That
  // of a transaction must stay as it is, because the run may have acted on it already.
  const auto entry = std::ranges::find(record_.journal, result.number, &journal_entry::number);
  const bool is_from_child = entry != record_.journal.end() && entry->kind == entry_kind::child;
  if (is_from_child && record_.is_cancelling() && result.state == entry_state::failed)
    return apply_result(record_, {result.nonce, result.number, entry_state::cancelled, {}, result.problem},
                        now_ms_);
  apply_result(record_, result, now_ms_);
}

bool workflow_instance::signal(const send_signal& request) {
  const auto weight = [](const send_signal& waiting) {
    return 32 + waiting.name.size() + waiting.value.size();
  };
  auto bytes = weight(request);
  for (const auto& waiting : record_.signals) bytes += weight(waiting);
  const bool is_awaited = std::ranges::any_of(record_.journal, [&](const journal_entry& entry) {
    return entry.is_pending() && entry.kind == entry_kind::signal && entry.name == request.name;
  });
  if (bytes > signal_bytes_max && !is_awaited) return false;
  record_.signals.push_back({request.name, request.value});
  return true;
}

bool workflow_instance::control(control_action action) {
  if (record_.state == workflow_state::none) return false;
  if (action == control_action::resume && record_.is_finished()) {
    resume_failure();
    return true;
  }
  if (action == control_action::retry || action == control_action::resume) return retry();
  if (record_.is_finished()) return false;
  if (action == control_action::cancel && (record_.is_cancelled || record_.is_compensating())) return false;
  record_.is_cancelled = true;
  if (record_.resume_ms != 0) record_.resume_ms = now_ms_;
  if (std::ranges::any_of(last_group(record_), &journal_entry::is_dead_letter) &&
      record_.state == workflow_state::paused)
    record_.state = workflow_state::waiting;
  cancel_children();
  if (action == control_action::force_cancel) {
    if (!record_.is_compensating()) record_.forward_end = static_cast<std::uint32_t>(record_.journal.size());
    record_.problem = "the workflow was cancelled without compensation";
    record_.is_problem_internal = false;
    finish(workflow_state::cancelled);
  }
  return true;
}

void workflow_instance::cancel_children() {
  for (const auto& entry : record_.journal)
    if (entry.kind == entry_kind::child && entry.is_pending())
      effects_.messages.emplace_back(unique_name(entry.name, record_.nonce, entry.number),
                                     control_workflow{control_action::cancel});
}

// -- second chances

bool workflow_instance::retry() {
  if (record_.state == workflow_state::completed) return false;
  if (record_.state == workflow_state::running) return end_backoffs();
  bool has_changed = record_.state != workflow_state::waiting;
  if (record_.is_finished()) {
    // The parent has already acted on the failure.
    if (!record_.parent.id.empty()) return false;
    start_over();
  }
  if (record_.state == workflow_state::paused && record_.resume_ms == 0 && record_.is_compensating() &&
      record_.journal.size() > record_.compensation_start)
    repeat_failed_entries();
  has_changed |= end_backoffs();
  release(workflow_state::waiting);
  return has_changed;
}

bool workflow_instance::end_backoffs() {
  bool has_changed = false;
  for (auto& entry : last_group(record_)) {
    if (!entry.needs_worker() || !entry.is_pending()) continue;
    if (std::exchange(entry.due_ms, 0) != 0 || entry.is_dead_letter()) has_changed = true;
    entry.crashes = 0;
  }
  return has_changed;
}

/// With another nonce, the idempotency keys of earlier signals no longer count.
void workflow_instance::start_over() {
  record_.nonce = random_stream::at(record_.nonce) | 1;
  record_.journal.clear();
  record_.signals.clear();
  record_.problem.clear();
  record_.is_cancelled = false;
  release(workflow_state::waiting);
}

void workflow_instance::resume_failure() {
  record_.problem.clear();
  if (ends_with_timeout(record_)) {
    // A wait has no effect, so the function can begin it anew.
    const auto waits = last_group(record_).size();
    record_.journal.resize(record_.journal.size() - waits);
    record_.forward_end -= static_cast<std::uint32_t>(waits);
  } else {
    repeat_failed_entries();
  }
  release(workflow_state::waiting);
}

void workflow_instance::resume_for_parent(const parent_link& parent) {
  if (record_.state == workflow_state::none) {
    effects_.messages.emplace_back(
        parent.id,
        entry_result{parent.nonce, parent.entry, entry_state::failed, {}, "it has expired or was purged"});
  } else if (check_resumable(record_).empty()) {
    resume_failure();
  } else if (record_.is_finished()) {
    finish(record_.state);
  }
}

void workflow_instance::repeat_failed_entries() {
  for (auto& entry : last_group(record_)) {
    if (entry.state != entry_state::failed) continue;
    entry.state = entry_state::pending;
    entry.failures = entry.crashes = 0;
    entry.ended_ms = 0;
    // A step keeps its idempotency key, and a child its journal. A transaction would only repeat its failure
    // under the old name. So would the child of a compensation that cannot be resumed.
    if (entry.is_child_resumable) {
      effects_.messages.emplace_back(
          unique_name(entry.name, record_.nonce, entry.number),
          start_workflow{entry.name, entry.value, {id_, record_.nonce, entry.number}, true});
    } else if (entry.kind != entry_kind::step) {
      begin(entry);
    }
  }
}

void workflow_instance::replace_lost_run() {
  if (record_.state == workflow_state::running) release(workflow_state::waiting);
}

// -- time and wake-ups

void workflow_instance::settle_entry(journal_entry& entry) {
  auto& signals = record_.signals;
  const auto arrived = std::ranges::find(signals, entry.name, &send_signal::name);
  // Other entries may be having an effect right now, and the compensation depends on their outcome.
  const bool is_idle = entry.kind == entry_kind::sleep || entry.kind == entry_kind::signal ||
                       (entry.kind == entry_kind::step && (entry.due_ms != 0 || entry.is_dead_letter()));
  // A cancelled transaction is decided without calling a handler again.
  if (record_.is_cancelling()) entry.crashes = 0;
  if (record_.is_cancelling() && is_idle) {
    entry.state = entry_state::cancelled;
  } else if (entry.kind == entry_kind::signal && arrived != signals.end()) {
    entry.state = entry_state::succeeded;
    entry.value = std::move(arrived->value);
    signals.erase(arrived);
  } else if (entry.due_ms == 0 || entry.due_ms > now_ms_) {
    return;
  } else if (entry.kind == entry_kind::sleep) {
    entry.state = entry_state::succeeded;
  } else if (entry.kind == entry_kind::signal) {
    entry.state = entry_state::timed_out;
  }
  entry.due_ms = 0;
}

void workflow_instance::settle_state(std::uint64_t direct_token) {
  const auto& journal = record_.journal;
  const bool has_work = std::ranges::none_of(journal, &journal_entry::is_pending) ||
                        std::ranges::any_of(journal, &journal_entry::is_runnable) || needs_refill(record_);
  if (record_.state == workflow_state::running && !has_work) release(workflow_state::waiting);
  if (record_.state != workflow_state::waiting) return;
  if (has_work) {
    record_.state = workflow_state::running;
    effects_.run = claim_run{id_, record_.nonce, ++record_.run};
    // After a mismatch, only another node may have the right code.
    if (direct_token == 0 || record_.mismatches > 0 || record_.is_taken_over) return;
    record_.token = effects_.run->token = direct_token;
    record_.sequence = 0;

  } else if (const auto dead = std::ranges::find_if(journal, &journal_entry::is_dead_letter);
             dead != journal.end()) {
    pause(std::string{"the "} + to_string(dead->kind) + " \"" + dead->name + "\" has crashed a node " +
          std::to_string(dead->crashes) + " times; use `workflows retry` or `workflows cancel`");
  }
}

void workflow_instance::note_end_times() {
  for (auto& entry : record_.journal)
    if (entry.started_ms != 0 && entry.ended_ms == 0 && !entry.is_pending())
      entry.ended_ms = std::max(now_ms_, entry.started_ms);
}

instance_effects workflow_instance::settle(std::uint64_t direct_token) {
  note_end_times();
  if (record_.state == workflow_state::none || record_.is_finished()) return std::move(effects_);
  if (record_.resume_ms != 0 && record_.resume_ms <= now_ms_) record_.state = workflow_state::waiting;
  if (record_.state != workflow_state::paused) {
    record_.resume_ms = 0;
    record_.pause_reason.clear();
  }
  const auto wake_by = [&wake_ms = effects_.wake_ms](std::int64_t due_ms) {
    if (due_ms != 0 && (wake_ms == 0 || due_ms < wake_ms)) wake_ms = due_ms;
  };
  wake_by(record_.resume_ms);
  decide_race(record_, now_ms_);
  for (auto& entry : record_.journal) {
    if (entry.is_pending()) settle_entry(entry);
    wake_by(entry.due_ms);
  }
  note_end_times();
  settle_state(direct_token);
  if (record_.state == workflow_state::running && !record_.has_direct_run())
    wake_by(next_run_check_ms(record_.started_ms, now_ms_));
  return std::move(effects_);
}

}  // namespace bulwark::consensus::workflows
