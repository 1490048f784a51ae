// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "bulwark/consensus/core/job_messages.hpp"
#include "simulated_holders.hpp"

namespace bulwark::consensus::jobs {

/// The reference model of job_table. It has no index, and scans a plain list for every decision.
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

  bool make_room(std::size_t needed, std::int64_t now_ms) {
    for (const auto* finished : select(job_state::done)) {
      if (bytes() + needed <= bytes_max) break;
      if (is_version_2 && finished->due_ms > now_ms) last_eviction_ms = now_ms;
      jobs.erase(jobs.find(finished->id));
    }
    return bytes() + needed <= bytes_max;
  }

  admission update(job& entry, const submit& command) {
    if (entry.kind != command.kind) return admission::of_another_kind;
    if (command.update == job_update::none || command.every_ms == 0 || entry.every_ms == 0)
      return admission::known;
    if (command.input.size() > entry.input.size() &&
        !make_room(command.input.size() - entry.input.size(), command.now_ms))
      return admission::full;
    entry.input = command.input;
    entry.priority = command.priority;
    const bool is_on_schedule = command.due_ms % command.every_ms == entry.first_ms % command.every_ms;
    if (entry.every_ms == command.every_ms && (is_on_schedule || command.update != job_update::move_anchor))
      return admission::known;
    entry.every_ms = command.every_ms;
    if (command.update != job_update::keep_anchor) entry.first_ms = command.due_ms;
    if (entry.state == job_state::waiting && entry.tries == 0 && entry.due_ms > command.now_ms)
      for (entry.due_ms = entry.first_ms; entry.due_ms <= command.now_ms;) entry.due_ms += entry.every_ms;
    return admission::known;
  }

  admission apply(const submit& command) {
    if (jobs.contains(command.id)) return update(jobs[command.id], command);
    job added{.id = command.id,
              .kind = command.kind,
              .input = command.input,
              .priority = command.priority,
              .due_ms = command.due_ms,
              .every_ms = command.every_ms,
              .first_ms = command.due_ms};
    if (command.due_ms <= command.now_ms) added.state = job_state::ready;
    if (!make_room(weight(added), command.now_ms)) return admission::full;
    added.number = ++last_number;
    kinds.try_emplace(added.kind);
    jobs[command.id] = added;
    return admission::taken;
  }

  void finish_attempt(job& entry, const report& result, std::int64_t now_ms) {
    entry.due_ms = now_ms + result.for_ms;
    if (result.how == attempt_outcome::succeeded) {
      ++kinds[entry.kind].done;
      entry.output = result.output;
      entry.state = job_state::done;
      if (entry.every_ms == 0 && !is_version_2) entry.input.bytes.clear();
    } else {
      entry.problem = result.problem;
      entry.state = job_state::put_aside;
    }
    if (result.how == attempt_outcome::failed && entry.tries < entry.tries_max) {
      ++kinds[entry.kind].retries;
      entry.state = job_state::waiting;
      return;
    }
    if (is_version_2 && result.how != attempt_outcome::succeeded) ++kinds[entry.kind].final_failures;
    if (entry.every_ms > 0 && entry.crashes < 5) {
      entry.due_ms = entry.first_ms + (is_version_2 ? 0 : entry.every_ms);
      while (entry.due_ms <= now_ms) entry.due_ms += entry.every_ms;
      entry.state = job_state::waiting;
      entry.tries = 0;
    }
  }

  std::vector<std::string> unpaused_names(const want& wanted) {
    const auto is_paused = [&](const std::string& kind) {
      return kinds.contains(kind) && kinds[kind].is_paused;
    };
    auto names = wanted.former_kinds;
    names.push_back(wanted.kind);
    std::erase_if(names, [&](const std::string& kind) { return is_paused(kind) || is_paused(wanted.kind); });
    return names;
  }

  bool may_start(const want& wanted) {
    auto running = select(job_state::running, wanted.kind).size();
    for (const auto& kind : wanted.former_kinds) running += select(job_state::running, kind).size();
    return wanted.count > 0 && (wanted.running_max == 0 || running < wanted.running_max);
  }

  void start_attempts(const std::string& kind, want& wanted, exchange& command) {
    if (!may_start(wanted)) return;
    for (auto* entry : select(job_state::waiting, kind))
      if (entry->due_ms <= command.now_ms && entry->crashes < 2) entry->state = job_state::ready;
    auto ready = select(job_state::ready, kind);
    std::ranges::stable_sort(ready, std::greater{}, &job::priority);
    for (auto* suspect : select(job_state::waiting, kind))
      if (suspect->due_ms <= command.now_ms && std::exchange(command.may_isolate, false))
        ready.insert(ready.begin(), suspect);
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

  static void give_back(job& entry) {
    entry.state = entry.crashes < 2 ? job_state::ready : job_state::waiting;
    entry.tries -= 1;
  }

  void lose_runner(const holder& lost, const exchange& command) {
    const auto running = held_by(lost.id);
    for (auto* entry : running) {
      if (exiting.contains(lost.id)) {
        give_back(*entry);
        if (lost.node == command.runner.node) continue;
        entry->state = job_state::waiting;
        entry->due_ms = command.now_ms + 2000;
        continue;
      }
      report result{.how = attempt_outcome::failed,
                    .problem = "n" + std::to_string(lost.node) + " fell silent while it ran this"};
      const bool may_be_innocent = is_version_2 && running.size() > 1 && entry->crashes < 2;
      if (may_be_innocent && entry->tries_max > 1 && entry->tries >= entry->tries_max)
        entry->tries = entry->tries_max - 1;
      if (is_version_2) ++entry->crashes;
      result.for_ms = std::vector{0, 0, 2000, 4000, 8000, 16'000}.at(entry->crashes);
      if (entry->crashes == 5) {
        result.how = attempt_outcome::failed_for_good;
        result.problem = "it crashed its node 5 times in a row";
      }
      finish_attempt(*entry, result, command.now_ms);
    }
  }

  void execute(exchange command) {
    if (command.bytes_max > 0) {
      is_version_2 = true;
      bytes_max = command.bytes_max;
    }
    std::erase_if(leases.holders, [&](const holder& other) {
      const bool is_predecessor = other.node == command.runner.node && other.id != command.runner.id;
      return command.runner.turn == 1 && is_predecessor && held_by(other.id).empty();
    });
    for (const auto& result : command.reports) {
      if (!jobs.contains(result.id)) continue;
      auto& entry = jobs[result.id];
      if (entry.state == job_state::running && entry.token == result.token) {
        entry.crashes = 0;
        finish_attempt(entry, result, command.now_ms);
      } else {
        ++kinds[entry.kind].late;
      }
    }
    for (const auto& suspect : command.silent)
      if (leases.evict(suspect)) lose_runner(suspect, command);
    for (const auto* entry : select(job_state::done))
      if (entry->due_ms <= command.now_ms) jobs.erase(jobs.find(entry->id));
    for (auto& wanted : command.wants)
      for (const auto& kind : unpaused_names(wanted)) start_attempts(kind, wanted, command);
    if (command.leaves && command.awaits_exit) exiting.insert(command.runner.id);
    if (command.leaves && !command.awaits_exit && leases.evict(command.runner))
      for (auto* entry : held_by(command.runner.id)) give_back(*entry);
    std::erase_if(exiting, [&](std::uint64_t runner) { return held_by(runner).empty(); });
  }

  handout apply(const exchange& command) {
    const auto verdict = leases.admit(command.runner);
    if (verdict == exchange_is::outdated) return {.is_dismissed = true};
    if (verdict == exchange_is::fresh) execute(command);
    handout reply{.has_suspects = answer({command.now_ms, command.wants}).has_suspects};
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
      entry.crashes = 0;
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
      for (const auto& wanted : query.wants) {
        if (!can_run || std::ranges::count(unpaused_names(wanted), entry.kind) == 0) continue;
        if (entry.crashes >= 2) reply.has_suspects = true;
        if (entry.crashes < 2 && may_start(wanted)) reply.has_work = true;
      }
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
  bool is_version_2 = false;
  std::set<std::uint64_t> exiting{};
  std::int64_t last_eviction_ms = 0;
};

}  // namespace bulwark::consensus::jobs
