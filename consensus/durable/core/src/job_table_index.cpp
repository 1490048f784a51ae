// SPDX-License-Identifier: BSD-3-Clause
// The functions of job_table that keep its queues, its sizes and its value_store in step with the jobs.

#include "bulwark/consensus/core/crash_policy.hpp"
#include "bulwark/consensus/core/job_table.hpp"
#include "job_values.hpp"

namespace bulwark::consensus::jobs {

namespace {

constexpr std::size_t failure_overhead_bytes = 64;

auto queue_key_of(const job& stored) {
  std::int64_t rank = 0;
  if (stored.state == job_state::ready) rank = -std::int64_t{stored.priority};
  if (stored.state == job_state::put_aside) rank = -std::int64_t{stored.crashes};
  return std::tuple{rank, stored.due_ms, stored.number};
}

}  // namespace

std::size_t job_table::weight_of(const std::string& id, const job& stored) {
  auto bytes = overhead_bytes + id.size() + stored.input.size() + stored.output.size() +
               stored.problem.size() + stored.trace.size();
  for (const auto& failure : stored.failures) bytes += failure_overhead_bytes + failure.problem.size();
  return bytes;
}

job_table::queue& job_table::index::queue_of(const job& stored) {
  switch (stored.state) {
    case job_state::waiting:
      if (crash_policy::is_suspect(stored.crashes)) return kinds[stored.kind].suspects;
      return kinds[stored.kind].waiting;
    case job_state::ready: return kinds[stored.kind].ready;
    case job_state::running: return held[stored.runner.id];
    case job_state::done: return done;
    case job_state::put_aside: break;
  }
  return kinds[stored.kind].put_aside;
}

void job_table::index::add(entry& stored) {
  queue_of(stored.second).emplace(queue_key_of(stored.second), &stored);
  bytes += weight_of(stored.first, stored.second);
  stored_bytes += stored_size(stored.second);
  if (stored.second.state == job_state::done) done_stored_bytes += stored_size(stored.second);
  if (stored.second.state == job_state::done) done_bytes += weight_of(stored.first, stored.second);
  if (stored.second.state == job_state::running) ++kinds[stored.second.kind].running;
}

void job_table::index::remove(entry& stored) {
  auto& source = queue_of(stored.second);
  source.erase(queue_key_of(stored.second));
  bytes -= weight_of(stored.first, stored.second);
  stored_bytes -= stored_size(stored.second);
  if (stored.second.state == job_state::done) done_stored_bytes -= stored_size(stored.second);
  if (stored.second.state == job_state::done) done_bytes -= weight_of(stored.first, stored.second);
  if (stored.second.state != job_state::running) return;
  --kinds[stored.second.kind].running;
  if (source.empty()) held.erase(stored.second.runner.id);
}

job_table::index& job_table::indexed() const {
  if (!index_) {
    index_ = index{};
    for (const auto& stored : kept.jobs) index_->add(const_cast<entry&>(stored));
  }
  return *index_;
}

std::size_t job_table::used_bytes() const {
  return indexed().bytes + (limit() == default_bytes_max ? 0 : indexed().stored_bytes);
}

std::size_t job_table::unfinished_bytes() const {
  return used_bytes() - indexed().done_bytes -
         (limit() == default_bytes_max ? 0 : indexed().done_stored_bytes);
}

void job_table::insert(const std::string& id, job added) {
  auto& queues = indexed();
  store_value(added, job_value::message, false);
  store_value(added, job_value::result, false);
  kept.jobs.before_change(id);
  queues.add(*kept.jobs.emplace(id, std::move(added)).first);
}

void job_table::erase(entry& stored) {
  if (store_ && is_placeholder(stored.second.input)) store_->erase(stored.second.number, job_value::message);
  if (store_ && is_placeholder(stored.second.output)) store_->erase(stored.second.number, job_value::result);
  kept.jobs.before_change(stored.first);
  indexed().remove(stored);
  kept.jobs.erase(kept.jobs.find(stored.first));
}

void job_table::store_value(job& changed, job_value which, bool was_stored) {
  auto& value = which == job_value::message ? changed.input : changed.output;
  if (!store_ || is_placeholder(value)) return;
  if (value.bytes.size() > inline_value_bytes_max) {
    store_->put(changed.number, which, value.bytes);
    make_placeholder(value);
  } else if (was_stored) {
    store_->erase(changed.number, which);
  }
}

}  // namespace bulwark::consensus::jobs
