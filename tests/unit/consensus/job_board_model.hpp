// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "bulwark/consensus/core/job_messages.hpp"
#include "simulated_holders.hpp"

namespace bulwark::consensus::jobs {

/// The reference model of job_board. It has no index, and scans a plain list for every decision.
struct board_model {
  static std::size_t weight(const job& entry) {
    return 512 + entry.id.size() + entry.input.size() + entry.output.size() + entry.problem.size();
  }

  /// Returns the jobs in that state, by due time and then by age. An empty kind matches every job.
  std::vector<job*> select(job_state state, const std::string& kind = {}) {
    std::vector<job*> found;
    for (auto& [id, entry] : jobs)
      if (entry.state == state && (kind.empty() || entry.kind == kind)) found.push_back(&entry);
    std::ranges::sort(found, {}, [](const job* entry) { return std::pair{entry->due_ms, entry->number}; });
    return found;
  }

  std::vector<job*> held_by(std::uint64_t runner) {
    auto found = select(job_state::running);
    std::erase_if(found, [&](const job* entry) { return entry->runner.id != runner; });
    return found;
  }

  [[nodiscard]] std::size_t bytes() const {
    std::size_t sum = 0;
    for (const auto& [id, entry] : jobs) sum += weight(entry);
    return sum;
  }

  admission apply(const submit& command) {
    if (jobs.contains(command.id))
      return jobs[command.id].kind == command.kind ? admission::known : admission::of_another_kind;
    job added{.id = command.id,
              .kind = command.kind,
              .input = command.input,
              .priority = command.priority,
              .due_ms = command.due_ms,
              .every_ms = command.every_ms,
              .first_ms = command.due_ms};
    if (command.due_ms <= command.now_ms) added.state = job_state::ready;
    for (const auto* finished : select(job_state::done))
      if (bytes() + weight(added) > bytes_max) jobs.erase(jobs.find(finished->id));
    if (bytes() + weight(added) > bytes_max) return admission::full;
    added.number = ++last_number;
    kinds.try_emplace(added.kind);
    jobs[command.id] = added;
    return admission::taken;
  }

  void finish_attempt(job& entry, const report& result, std::int64_t now_ms) {
    entry.due_ms = now_ms + result.for_ms;
    if (result.how == try_end::succeeded) {
      ++kinds[entry.kind].done;
      entry.output = result.output;
      entry.state = job_state::done;
      if (entry.every_ms == 0) entry.input.bytes.clear();
    } else {
      entry.problem = result.problem;
      entry.state = job_state::put_aside;
    }
    if (result.how == try_end::failed && entry.tries < entry.tries_max) {
      ++kinds[entry.kind].retries;
      entry.state = job_state::waiting;
    } else if (entry.every_ms > 0) {
      entry.due_ms = entry.first_ms + entry.every_ms;
      while (entry.due_ms <= now_ms) entry.due_ms += entry.every_ms;
      entry.state = job_state::waiting;
      entry.tries = 0;
    }
  }

  bool may_start(const want& wanted) {
    return wanted.count > 0 && kinds.contains(wanted.kind) && !kinds[wanted.kind].is_paused &&
           (wanted.running_max == 0 || select(job_state::running, wanted.kind).size() < wanted.running_max);
  }

  void start_attempts(want wanted, const exchange& command) {
    if (!may_start(wanted)) return;
    for (auto* entry : select(job_state::waiting, wanted.kind))
      if (entry->due_ms <= command.now_ms) entry->state = job_state::ready;
    auto ready = select(job_state::ready, wanted.kind);
    std::ranges::stable_sort(ready, std::greater{}, &job::priority);
    for (auto* entry : ready) {
      if (!may_start(wanted)) return;
      --wanted.count;
      entry->state = job_state::running;
      entry->tries += 1;
      entry->tries_max = wanted.tries_max;
      entry->token = ++last_number;
      entry->runner = command.runner;
    }
  }

  void execute(const exchange& command) {
    std::erase_if(leases.holders, [&](const holder& other) {
      const bool is_predecessor = other.node == command.runner.node && other.id != command.runner.id;
      return command.runner.turn == 1 && is_predecessor && held_by(other.id).empty();
    });
    for (const auto& result : command.reports) {
      if (!jobs.contains(result.id)) continue;
      auto& entry = jobs[result.id];
      if (entry.state == job_state::running && entry.token == result.token)
        finish_attempt(entry, result, command.now_ms);
      else
        ++kinds[entry.kind].late;
    }
    for (const auto& suspect : command.silent) {
      if (!leases.evict(suspect)) continue;
      const auto problem = "n" + std::to_string(suspect.node) + " fell silent while it ran this";
      for (auto* entry : held_by(suspect.id))
        finish_attempt(*entry, {.how = try_end::failed, .problem = problem}, command.now_ms);
    }
    for (const auto* entry : select(job_state::done))
      if (entry->due_ms <= command.now_ms) jobs.erase(jobs.find(entry->id));
    for (const auto& wanted : command.wants) start_attempts(wanted, command);
    if (!command.leaves || !leases.evict(command.runner)) return;
    for (auto* entry : held_by(command.runner.id)) {
      entry->state = job_state::ready;
      entry->tries -= 1;
    }
  }

  handout apply(const exchange& command) {
    const auto verdict = leases.admit(command.runner);
    if (verdict == exchange_is::outdated) return {.is_dismissed = true};
    if (verdict == exchange_is::fresh) execute(command);
    handout reply;
    for (const auto* entry : held_by(command.runner.id))
      if (entry->runner.turn == command.runner.turn) reply.jobs.push_back(*entry);
    return reply;
  }

  std::uint64_t apply(const steer& command) {
    if (command.what == order::cancel) return jobs.erase(command.whom);
    if (command.what == order::pause) return std::exchange(kinds[command.whom].is_paused, true) ? 0 : 1;
    if (command.what == order::resume) return std::exchange(kinds[command.whom].is_paused, false) ? 1 : 0;
    std::uint64_t changed = 0;
    for (auto& [id, entry] : jobs) {
      const bool is_dead_letter = entry.state == job_state::put_aside;
      const bool matches = command.what == order::retry_all
                               ? entry.kind == command.whom && is_dead_letter
                               : id == command.whom && (is_dead_letter || entry.state == job_state::waiting);
      if (!matches) continue;
      entry.state = job_state::ready;
      entry.due_ms = command.now_ms;
      entry.tries = 0;
      ++changed;
    }
    return changed;
  }

  outlook answer(const look& query) {
    outlook reply;
    for (const auto& [id, entry] : jobs) {
      const bool is_due = entry.due_ms <= query.now_ms;
      if (entry.state == job_state::done && is_due) reply.has_work = true;
      const bool can_run = entry.state == job_state::ready || (entry.state == job_state::waiting && is_due);
      for (const auto& wanted : query.wants)
        if (can_run && wanted.kind == entry.kind && may_start(wanted)) reply.has_work = true;
    }
    for (const auto& runner : leases.holders)
      if (!held_by(runner.id).empty()) reply.busy.push_back(runner);
    return reply;
  }

  std::size_t bytes_max = 0;
  std::map<std::string, job> jobs{};
  std::map<std::string, history> kinds{};
  simulated::lease_model leases{};
  std::uint64_t last_number = 0;
};

}  // namespace bulwark::consensus::jobs
