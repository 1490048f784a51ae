// SPDX-License-Identifier: BSD-3-Clause
// The functions of job_table that change nothing.

#include <algorithm>
#include <iterator>
#include <limits>
#include <vector>

#include "bulwark/consensus/core/job_table.hpp"
#include "job_values.hpp"

namespace bulwark::consensus::jobs {
namespace {

/// These limits bound the run time of one query.
constexpr std::size_t scanned_max = 65'536, listed_max = 1000, priorities_max = 256;

/// Lowers `earliest_ms` to the earliest due time in the queue, by checking the first job of each priority.
template <class Queue>
void lower_to_earliest(const Queue& jobs, std::int64_t& earliest_ms) {
  auto first = jobs.begin();
  for (auto left = priorities_max; left > 0 && first != jobs.end(); --left) {
    const auto& [rank, due_ms, number] = first->first;
    if (earliest_ms == 0 || due_ms < earliest_ms) earliest_ms = due_ms;
    first = jobs.lower_bound({rank + 1, std::numeric_limits<std::int64_t>::min(), 0});
  }
}

}  // namespace

bool job_table::is_due(const queue& jobs, std::int64_t now_ms) {
  return !jobs.empty() && jobs.begin()->second->second.due_ms <= now_ms;
}

std::vector<job_table::kind_queues*> job_table::queues_for(const want& wanted) const {
  if (kept.kinds.contains(wanted.kind) && kept.kinds.at(wanted.kind).is_paused) return {};
  std::vector<kind_queues*> queues;
  for (const auto& kind : wanted.former_kinds)
    if (kept.kinds.contains(kind) && !kept.kinds.at(kind).is_paused) queues.push_back(&indexed().kinds[kind]);
  queues.push_back(&indexed().kinds[wanted.kind]);
  return queues;
}

std::uint64_t job_table::room_for(const want& wanted) const {
  if (wanted.running_max == 0) return wanted.count;
  auto running = indexed().kinds[wanted.kind].running;
  for (const auto& kind : wanted.former_kinds) running += indexed().kinds[kind].running;
  if (running >= wanted.running_max) return 0;
  return std::min<std::uint64_t>(wanted.count, wanted.running_max - running);
}

bool job_table::has_suspects(const std::vector<want>& wants, std::int64_t now_ms) const {
  for (const auto& wanted : wants)
    for (const auto* queues : queues_for(wanted))
      if (is_due(queues->suspects, now_ms)) return true;
  return false;
}

std::vector<std::string> job_table::schemas_of(const std::vector<job>& jobs) const {
  std::vector<std::string> schemas;
  for (const auto& listed : jobs) {
    kept.schemas.collect(listed.input, schemas);
    kept.schemas.collect(listed.output, schemas);
  }
  return schemas;
}

std::vector<holder> job_table::busy() const {
  std::vector<holder> runners;
  for (const auto& [id, assigned] : indexed().held) runners.push_back(kept.roll.holders.at(id));
  return runners;
}

outlook job_table::answer(const look& query) const {
  require_served();
  outlook reply{is_due(indexed().done, query.now_ms), busy(), has_suspects(query.wants, query.now_ms), true};
  for (const auto& wanted : query.wants)
    for (const auto* queues : queues_for(wanted))
      if (room_for(wanted) > 0 && (!queues->ready.empty() || is_due(queues->waiting, query.now_ms)))
        reply.has_work = true;
  return reply;
}

listing job_table::answer(const find& query) const {
  require_served();
  const auto found = kept.jobs.find(query.id);
  listing reply;
  if (found != kept.jobs.end()) reply.jobs.push_back(with_id(*found));
  reply.schemas = schemas_of(reply.jobs);
  return reply;
}

listing job_table::answer(const list& query) const {
  require_served();
  listing found;
  std::size_t scanned = 0, bytes = 0;
  const auto count_max = std::clamp<std::size_t>(query.count_max, 1, listed_max);
  for (auto stored = kept.jobs.upper_bound(query.after); stored != kept.jobs.end(); ++stored) {
    if (found.jobs.size() == count_max || bytes >= batch_bytes_max || ++scanned > scanned_max) {
      found.next = std::prev(stored)->first;
      break;
    }
    if (!query.kind.empty() && stored->second.kind != query.kind) continue;
    if (query.states != 0 && (query.states & bit_of(stored->second.state)) == 0) continue;
    bytes += weight_of(stored->first, stored->second) + stored_size(stored->second);
    found.jobs.push_back(with_id(*stored));
  }
  found.schemas = schemas_of(found.jobs);
  return found;
}

counts job_table::answer(const count&) const {
  require_served();
  counts reply{{}, unfinished_bytes(), limit(), kept.last_eviction_ms};
  for (const auto& [kind, so_far] : kept.kinds) {
    const auto& queues = indexed().kinds[kind];
    auto& totals = reply.kinds[kind];
    totals = {queues.waiting.size() + queues.suspects.size(), queues.ready.size(), queues.running,
              queues.put_aside.size(), so_far};
    for (const auto* pending : {&queues.waiting, &queues.suspects, &queues.ready})
      lower_to_earliest(*pending, totals.oldest_due_ms);
    if (queues.put_aside.empty()) continue;
    const auto& [id, dead_letter] = *queues.put_aside.begin()->second;
    totals.crashes = dead_letter.crashes;
    if (totals.crashes > 0) totals.crashed_job = id;
  }
  return reply;
}

}  // namespace bulwark::consensus::jobs
