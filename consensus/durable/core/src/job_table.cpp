// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/job_table.hpp"

#include <algorithm>
#include <vector>

#include "bulwark/consensus/core/crash_policy.hpp"
#include "job_values.hpp"

namespace bulwark::consensus::jobs {

namespace {

/// Limits the jobs that one command expires or makes ready, which bounds its run time.
constexpr std::size_t moved_max = 4096;
/// A node may take this much longer to exit than its lease lasts.
constexpr std::int64_t exit_margin_ms = 2000;
/// This time is after the year 30 000, and the sum of two such times cannot overflow.
constexpr std::int64_t time_ms_max = 1'000'000'000'000'000;

bool is_time(std::int64_t ms) { return ms >= 0 && ms <= time_ms_max; }

/// Runs that were missed are skipped.
std::int64_t next_run_after(const job& recurring, std::int64_t now_ms) {
  if (now_ms < recurring.first_ms) return recurring.first_ms;
  return recurring.first_ms + ((now_ms - recurring.first_ms) / recurring.every_ms + 1) * recurring.every_ms;
}

}  // namespace

job job_table::with_id(const entry& stored) {
  auto copy = stored.second;
  copy.id = stored.first;
  return copy;
}

const char* to_string(job_state state) noexcept {
  switch (state) {
    case job_state::waiting: return "waiting";
    case job_state::ready: return "ready";
    case job_state::running: return "running";
    case job_state::done: return "done";
    case job_state::put_aside: break;
  }
  return "put_aside";
}

template <class Change>
void job_table::change(entry& stored, Change modify) {
  kept.jobs.before_change(stored.first);
  indexed().remove(stored);
  auto& changed = stored.second;
  const bool had_message = is_placeholder(changed.input), had_result = is_placeholder(changed.output);
  modify(changed);
  store_value(changed, job_value::message, had_message);
  store_value(changed, job_value::result, had_result);
  indexed().add(stored);
}

std::string job_table::store_values_from(const std::string& id, std::size_t bytes) {
  auto next = kept.jobs.lower_bound(id);
  for (std::size_t visited = 0; next != kept.jobs.end() && visited <= bytes; ++next) {
    visited += weight_of(next->first, next->second);
    change(*next, [](job&) {});
  }
  return next == kept.jobs.end() ? std::string{} : next->first;
}

// -- commands -----------------------------------------------------------------------------------------------

submitted job_table::apply(const submit& command) {
  require_served();
  if (command.id.empty() || command.id.size() > id_bytes_max || command.input.size() > value_bytes_max ||
      is_placeholder(command.input) || !is_time(command.due_ms) || !is_time(command.every_ms))
    return {admission::invalid};
  kept.schemas.add(command.schemas);
  if (const auto known = kept.jobs.find(command.id); known != kept.jobs.end())
    return {known->second.kind == command.kind ? update_recurring(*known, command)
                                               : admission::of_another_kind};
  job created{.kind = command.kind,
              .state = command.due_ms > command.now_ms ? job_state::waiting : job_state::ready,
              .input = command.input,
              .priority = command.priority,
              .due_ms = command.due_ms,
              .every_ms = command.every_ms,
              .first_ms = command.due_ms,
              .trace = command.trace};
  if (!make_room(weight_of(command.id, created), command.now_ms)) return {admission::full};
  if (command.update == job_update::after_crash) created.crashes = 1;
  created.number = ++kept.numbers;
  kept.kinds.try_emplace(command.kind);
  insert(command.id, std::move(created));
  return {admission::taken};
}

bool job_table::make_room(std::size_t bytes, std::int64_t now_ms) {
  const auto& usage = indexed();
  while (used_bytes() + bytes > limit()) {
    if (usage.done.empty()) return false;
    if (is_version_2() && !is_due(usage.done, now_ms)) kept.last_eviction_ms = now_ms;
    erase(*usage.done.begin()->second);
  }
  return true;
}

admission job_table::update_recurring(entry& known, const submit& command) {
  if (command.update == job_update::none || command.every_ms == 0 || known.second.every_ms == 0)
    return admission::known;
  const auto old_size = known.second.input.size() + stored_size(known.second.input);
  if (command.input.size() > old_size && !make_room(command.input.size() - old_size, command.now_ms))
    return admission::full;
  change(known, [&](job& recurring) {
    recurring.input = command.input;
    recurring.priority = command.priority;
    const bool has_new_period = recurring.every_ms != command.every_ms;
    const bool has_new_anchor = command.update == job_update::move_anchor &&
                                (command.due_ms - recurring.first_ms) % command.every_ms != 0;
    if (!has_new_period && !has_new_anchor) return;
    recurring.every_ms = command.every_ms;
    if (command.update != job_update::keep_anchor) recurring.first_ms = command.due_ms;
    // A run that is already due or being retried is finished first.
    if (recurring.state == job_state::waiting && recurring.tries == 0 && recurring.due_ms > command.now_ms)
      recurring.due_ms = next_run_after(recurring, command.now_ms);
  });
  return admission::known;
}

handout job_table::apply(const exchange& command) {
  require_served();
  const auto freshness = kept.roll.admit(command.runner);
  if (freshness == exchange_is::outdated) return {.is_dismissed = true};
  if (freshness == exchange_is::fresh) execute(command);
  handout reply{.has_suspects = has_suspects(command.wants, command.now_ms)};
  if (const auto held = indexed().held.find(command.runner.id); held != indexed().held.end())
    for (const auto& [place, stored] : held->second)
      if (stored->second.runner == command.runner) reply.jobs.push_back(with_id(*stored));
  reply.schemas = schemas_of(reply.jobs);
  return reply;
}

void job_table::execute(const exchange& command) {
  const auto& queues = indexed();
  const auto& runner = command.runner;
  if (command.bytes_max > 0) kept.bytes_max = command.bytes_max;
  if (command.failures_max > 0) kept.failures_max = command.failures_max;
  kept.schemas.add(command.schemas);
  // Runners without jobs are not monitored, so the next runner of their node removes them from the table.
  if (runner.turn == 1)
    std::erase_if(kept.roll.holders, [&](const auto& other) {
      return other.second.node == runner.node && other.first != runner.id &&
             !queues.held.contains(other.first);
    });
  for (const auto& result : command.reports) apply_report(result, command.now_ms);
  for (const auto& lost : command.silent)
    if (kept.roll.dismiss(lost)) evict(lost, command);
  for (auto left = moved_max; left > 0 && is_due(queues.done, command.now_ms); --left)
    erase(*queues.done.begin()->second);
  std::size_t bytes = 0;
  bool may_isolate = command.may_isolate;
  for (const auto& wanted : command.wants) assign_jobs(wanted, command, bytes, may_isolate);
  if (command.leaves && command.awaits_exit)
    kept.exiting_runners.insert(runner.id);
  else if (command.leaves && kept.roll.dismiss(runner))
    requeue_all(runner.id, 0);
  std::erase_if(kept.exiting_runners, [&](std::uint64_t id) { return !queues.held.contains(id); });
}

void job_table::apply_report(const report& result, std::int64_t now_ms) {
  const auto found = kept.jobs.find(result.id);
  if (found == kept.jobs.end()) return;
  if (found->second.state != job_state::running || found->second.token != result.token)
    ++kept.kinds[found->second.kind].late;
  else
    change(*found, [&](job& stored) {
      if (result.how != attempt_outcome::postponed) stored.crashes = 0;
      finish_attempt(stored, result, now_ms);
    });
}

void job_table::finish_attempt(job& stored, const report& result, std::int64_t now_ms) {
  auto& totals = kept.kinds[stored.kind];
  now_ms = std::clamp<std::int64_t>(now_ms, 0, time_ms_max);
  stored.due_ms = now_ms + std::clamp<std::int64_t>(result.for_ms, 0, time_ms_max);
  if (result.how == attempt_outcome::postponed) {
    --stored.tries;
    stored.state = job_state::waiting;
    stored.problem = result.problem.substr(0, problem_bytes_max);
    return;
  }
  if (result.how == attempt_outcome::succeeded) {
    ++totals.done;
    stored.state = job_state::done;
    stored.output = is_placeholder(result.output) ? packed{} : result.output;
  } else {
    stored.problem = result.problem.substr(0, problem_bytes_max);
    stored.failures.push_back({stored.tries, stored.runner.node, now_ms, stored.problem});
    // The history of failures must not push a full table further over its limit.
    if (stored.failures.size() > kept.failures_max || unfinished_bytes() >= limit())
      stored.failures.erase(stored.failures.begin());
    const bool is_last = result.how == attempt_outcome::failed_for_good || stored.tries >= stored.tries_max;
    stored.state = is_last ? job_state::put_aside : job_state::waiting;
    if (!is_last) {
      ++totals.retries;
      return;
    }
    if (is_version_2()) ++totals.final_failures;
  }
  if (stored.every_ms > 0 && stored.crashes < crash_policy::dead_letter_after) {
    stored.state = job_state::waiting;
    // In version 1, a manual run before the first scheduled run replaced that scheduled run.
    stored.due_ms = next_run_after(stored, is_version_2() ? now_ms : std::max(now_ms, stored.first_ms));
    stored.tries = 0;
  } else if (stored.state == job_state::done &&
             (!is_version_2() ||
              std::max(stored.input.bytes.size(), stored_size(stored.input)) > done_input_bytes_max)) {
    set_bytes(stored.input, {});
  }
}

void job_table::evict(const holder& lost, const exchange& command) {
  if (kept.exiting_runners.contains(lost.id)) {
    const bool has_restarted = lost.node == command.runner.node;
    return requeue_all(lost.id, has_restarted ? 0 : command.now_ms + exit_margin_ms);
  }
  const auto& held = indexed().held;
  const bool ran_alone = held.contains(lost.id) && held.at(lost.id).size() == 1;
  while (held.contains(lost.id))
    change(*held.at(lost.id).begin()->second,
           [&](job& running) { count_crash(running, ran_alone, command.now_ms); });
}

void job_table::count_crash(job& lost, bool ran_alone, std::int64_t now_ms) {
  report result{.how = attempt_outcome::failed,
                .problem = 'n' + std::to_string(lost.runner.node) + " fell silent while it ran this"};
  if (is_version_2()) {
    // Another job may be the cause, so this is not the last attempt of a job that may be repeated at all.
    if (!ran_alone && !crash_policy::is_suspect(lost.crashes) && lost.tries_max > 1)
      lost.tries = std::min(lost.tries, lost.tries_max - 1);
    result.for_ms = crash_policy::delay_ms(++lost.crashes);
  }
  if (lost.crashes >= crash_policy::dead_letter_after) {
    result.how = attempt_outcome::failed_for_good;
    result.problem = "it crashed its node " + std::to_string(lost.crashes) + " times in a row";
  }
  finish_attempt(lost, result, now_ms);
}

void job_table::requeue_all(std::uint64_t runner, std::int64_t not_before_ms) {
  const auto& held = indexed().held;
  while (held.contains(runner))
    change(*held.at(runner).begin()->second, [&](job& running) {
      --running.tries;
      running.state = job_state::ready;
      if (not_before_ms != 0) running.due_ms = not_before_ms;
      if (not_before_ms != 0 || crash_policy::is_suspect(running.crashes)) running.state = job_state::waiting;
    });
}

void job_table::start_attempt(entry& next, const want& wanted, const holder& runner) {
  change(next, [&](job& started) {
    started.state = job_state::running;
    ++started.tries;
    started.tries_max = wanted.tries_max;
    started.token = ++kept.numbers;
    started.runner = runner;
  });
}

void job_table::assign_jobs(const want& wanted, const exchange& command, std::size_t& bytes,
                            bool& may_isolate) {
  auto room = room_for(wanted);
  for (auto* queues : queues_for(wanted)) {
    if (room == 0) return;
    for (auto left = moved_max; left > 0 && is_due(queues->waiting, command.now_ms); --left)
      change(*queues->waiting.begin()->second, [](job& due) { due.state = job_state::ready; });
    if (may_isolate && is_due(queues->suspects, command.now_ms)) {
      start_attempt(*queues->suspects.begin()->second, wanted, command.runner);
      may_isolate = false;
      --room;
    }
    for (; room > 0 && !queues->ready.empty() && bytes < batch_bytes_max; --room) {
      auto& next = *queues->ready.begin()->second;
      bytes += weight_of(next.first, next.second) + stored_size(next.second);
      start_attempt(next, wanted, command.runner);
    }
  }
}

std::uint64_t job_table::apply(const steer& command) {
  require_served();
  const auto make_ready = [&](job& stored) {
    stored.state = job_state::ready;
    stored.due_ms = command.now_ms;
    stored.tries = 0;
    stored.crashes = 0;
  };
  if (command.what == order::pause || command.what == order::resume) {
    const bool pauses = command.what == order::pause;
    return std::exchange(kept.kinds[command.whom].is_paused, pauses) != pauses ? 1 : 0;
  }
  if (command.what == order::retry_all) {
    auto& dead_letters = indexed().kinds[command.whom].put_aside;
    const auto retried = dead_letters.size();
    while (!dead_letters.empty()) change(*dead_letters.begin()->second, make_ready);
    return retried;
  }
  const auto found = kept.jobs.find(command.whom);
  if (found == kept.jobs.end()) return 0;
  const auto state = found->second.state;
  if (command.what == order::cancel)
    erase(*found);
  else if (state == job_state::waiting || state == job_state::put_aside)
    change(*found, make_ready);
  else
    return 0;
  return 1;
}

}  // namespace bulwark::consensus::jobs
