// SPDX-License-Identifier: BSD-3-Clause
#include "missing_worker_watch.hpp"

#include <utility>
#include <vector>

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/consensus/replicated_jobs.hpp"
#include "bulwark/consensus/unreplicated.hpp"

namespace bulwark::consensus::jobs {

namespace {

constexpr duration worker_check_period = std::chrono::seconds{5};
constexpr duration worker_check_timeout = std::chrono::seconds{2};
constexpr std::int64_t overdue_ms = 2000;
constexpr std::size_t checked_kinds_max = 64;

}  // namespace

void missing_worker_watch::tick(service_actor& runner, const caf::actor& table) {
  if (runner.clock().now() < next_check_) return;
  next_check_ = runner.clock().now() + worker_check_period;
  const auto find_idle_kinds = [this, table](const counts& counted) {
    // Finished jobs that expire count as work, too. Those of a moment ago have been deleted already.
    const auto now_ms = time_of_day_ms(table->home_system()) - overdue_ms;
    idle_kinds candidates;
    std::vector<later<outlook>> queries;
    for (const auto& [kind, totals] : counted.kinds) {
      if (own_kinds_.contains(kind) || totals.so_far.is_paused || totals.running > 0) continue;
      if (totals.waiting + totals.ready == 0 || candidates.size() == checked_kinds_max) continue;
      candidates[kind] = totals.so_far.done + totals.so_far.retries + totals.put_aside;
      queries.push_back(ask(table, worker_check_timeout, look{now_ms, {{kind, 1}}}));
    }
    return when_all(std::move(queries)).then([candidates](const std::vector<outlook>& replies) {
      idle_kinds found;
      auto reply = replies.begin();
      for (const auto& candidate : candidates) {
        if (reply->has_work) found.insert(candidate);
        ++reply;
      }
      return found;
    });
  };
  ask(table, worker_check_timeout, count{})
      .then(find_idle_kinds)
      .start(&runner, [this](caf::expected<idle_kinds> found) {
        // Without a quorum no job starts, so such a time says nothing about workers.
        compare(found ? std::move(*found) : idle_kinds{});
      });
}

void missing_worker_watch::compare(idle_kinds current) {
  std::string names;
  for (const auto& [kind, attempts] : current) {
    if (!previous_.contains(kind) || previous_.at(kind) != attempts) continue;
    if (!names.empty()) names += ", ";
    names += kind;
  }
  previous_ = std::move(current);
  if (names.empty()) return clear();
  const std::string subject = runs_workflows_ ? "workflows" : "jobs";
  const std::string command = runs_workflows_ ? "`workflows cancel --force ID`" : "`jobs cancel --all KIND`";
  const auto text = subject + " of kind " + names +
                    " are due, but no node has a worker for them; deploy one, or run " + command;
  // The level is `note`, because `problem` would stop the rolling restart that deploys the worker.
  if (process_warnings().warn({warning_key_, warning_level::note, text})) complain(warning_key_, text);
}

void missing_worker_watch::clear() const { process_warnings().clear(warning_key_); }

}  // namespace bulwark::consensus::jobs
