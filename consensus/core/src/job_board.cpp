// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/job_board.hpp"

#include <algorithm>
#include <iterator>
#include <vector>

namespace bulwark::consensus::jobs {

namespace {

/// Bound the time of one call.
constexpr std::size_t moved_max = 4096, scanned_max = 65'536, listed_max = 1000;
/// Beyond the year 30 000: sums of two cannot overflow.
constexpr std::int64_t time_ms_max = 1'000'000'000'000'000;

bool is_time(std::int64_t ms) { return ms >= 0 && ms <= time_ms_max; }

std::size_t weight_of(const std::string& id, const job& one) {
  return job_board::overhead_bytes + id.size() + one.input.size() + one.output.size() + one.problem.size();
}

auto place_of(const job& one) {
  const auto first = one.state == job_state::ready ? -std::int64_t{one.priority} : 0;
  return std::tuple{first, one.due_ms, one.number};
}

job with_id(const std::pair<const std::string, job>& one) {
  auto copy = one.second;
  copy.id = one.first;
  return copy;
}

}  // namespace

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

// -- the index ----------------------------------------------------------------------------------------------

job_board::queue& job_board::index::queue_of(const job& one) {
  switch (one.state) {
    case job_state::waiting: return kinds[one.kind].waiting;
    case job_state::ready: return kinds[one.kind].ready;
    case job_state::running: return held[one.runner.id];
    case job_state::done: return done;
    case job_state::put_aside: break;
  }
  return kinds[one.kind].put_aside;
}

void job_board::index::add(entry& one) {
  queue_of(one.second).emplace(place_of(one.second), &one);
  bytes += weight_of(one.first, one.second);
  if (one.second.state == job_state::running) ++kinds[one.second.kind].running;
}

void job_board::index::remove(entry& one) {
  auto& from = queue_of(one.second);
  from.erase(place_of(one.second));
  bytes -= weight_of(one.first, one.second);
  if (one.second.state != job_state::running) return;
  --kinds[one.second.kind].running;
  if (from.empty()) held.erase(one.second.runner.id);
}

job_board::index& job_board::indexed() const {
  if (!index_) {
    index_ = index{};
    for (const auto& one : kept.jobs) index_->add(const_cast<entry&>(one));
  }
  return *index_;
}

template <class Change>
void job_board::change(entry& one, Change how) {
  indexed().remove(one);
  how(one.second);
  indexed().add(one);
}

void job_board::forget(entry& one) {
  indexed().remove(one);
  kept.jobs.erase(kept.jobs.find(one.first));
}

// -- commands -----------------------------------------------------------------------------------------------

submitted job_board::apply(const submit& what) {
  if (what.id.empty() || what.id.size() > id_bytes_max || what.input.size() > value_bytes_max ||
      !is_time(what.due_ms) || !is_time(what.every_ms))
    return {admission::invalid};
  if (const auto known = kept.jobs.find(what.id); known != kept.jobs.end())
    return {known->second.kind == what.kind ? admission::known : admission::of_another_kind};
  job made{.kind = what.kind,
           .state = what.due_ms > what.now_ms ? job_state::waiting : job_state::ready,
           .input = what.input,
           .priority = what.priority,
           .due_ms = what.due_ms,
           .every_ms = what.every_ms,
           .first_ms = what.due_ms};
  auto& all = indexed();
  while (all.bytes + weight_of(what.id, made) > bytes_max_) {
    if (all.done.empty()) return {admission::full};
    forget(*all.done.begin()->second);
  }
  made.number = ++kept.numbers;
  kept.kinds.try_emplace(what.kind);
  all.add(*kept.jobs.emplace(what.id, std::move(made)).first);
  return {admission::taken};
}

handout job_board::apply(const exchange& what) {
  const auto how = kept.roll.admit(what.runner);
  if (how == exchange_is::outdated) return {.is_dismissed = true};
  auto& all = indexed();
  if (how == exchange_is::fresh) {
    // Nobody watches those that hold nothing, so the next one of their node takes them off the roll.
    if (what.runner.turn == 1)
      std::erase_if(kept.roll.holders, [&](const auto& one) {
        return one.second.node == what.runner.node && one.first != what.runner.id &&
               !all.held.contains(one.first);
      });
    for (const auto& one : what.reports) take(one, what.now_ms);
    for (const auto& one : what.silent)
      if (kept.roll.dismiss(one)) give_back_all(one.id, true, what.now_ms);
    for (auto left = moved_max; left > 0 && !all.done.empty(); --left) {
      if (all.done.begin()->second->second.due_ms > what.now_ms) break;
      forget(*all.done.begin()->second);
    }
    std::size_t bytes = 0;
    for (const auto& one : what.wants) hand_out(one, what, bytes);
    if (what.leaves && kept.roll.dismiss(what.runner)) give_back_all(what.runner.id, false, what.now_ms);
  }
  handout given;
  if (const auto its = all.held.find(what.runner.id); its != all.held.end())
    for (const auto& [place, one] : its->second)
      if (one->second.runner == what.runner) given.jobs.push_back(with_id(*one));
  return given;
}

void job_board::take(const report& what, std::int64_t now_ms) {
  const auto found = kept.jobs.find(what.id);
  if (found == kept.jobs.end()) return;
  if (found->second.state != job_state::running || found->second.token != what.token)
    ++kept.kinds[found->second.kind].late;
  else
    change(*found, [&](job& one) { end_try(one, what, now_ms); });
}

void job_board::end_try(job& one, const report& how, std::int64_t now_ms) {
  auto& so_far = kept.kinds[one.kind];
  now_ms = std::clamp<std::int64_t>(now_ms, 0, time_ms_max);
  one.due_ms = now_ms + std::clamp<std::int64_t>(how.for_ms, 0, time_ms_max);
  if (how.how == try_end::succeeded) {
    ++so_far.done;
    one.state = job_state::done;
    one.output = how.output;
  } else {
    one.problem = how.problem.substr(0, problem_bytes_max);
    const bool is_last = how.how == try_end::failed_for_good || one.tries >= one.tries_max;
    one.state = is_last ? job_state::put_aside : job_state::waiting;
    if (!is_last) return void(++so_far.retries);
  }
  if (one.every_ms > 0) {
    // Runs that were missed are left out.
    const auto runs = std::max<std::int64_t>(now_ms - one.first_ms, 0) / one.every_ms + 1;
    one.state = job_state::waiting;
    one.due_ms = one.first_ms + runs * one.every_ms;
    one.tries = 0;
  } else if (one.state == job_state::done) {
    std::string{}.swap(one.input.bytes);
  }
}

void job_board::give_back_all(std::uint64_t runner, bool counts, std::int64_t now_ms) {
  const auto& held = indexed().held;
  while (held.contains(runner))
    change(*held.at(runner).begin()->second, [&](job& one) {
      const auto problem = "n" + std::to_string(one.runner.node) + " fell silent while it ran this";
      if (counts) return end_try(one, {.how = try_end::failed, .problem = problem}, now_ms);
      --one.tries;
      one.state = job_state::ready;
    });
}

std::uint64_t job_board::room_for(const want& wanted) const {
  const auto so_far = kept.kinds.find(wanted.kind);
  if (so_far == kept.kinds.end() || so_far->second.is_paused) return 0;
  if (wanted.running_max == 0) return wanted.count;
  const auto running = std::min<std::uint64_t>(indexed().kinds[wanted.kind].running, wanted.running_max);
  return std::min<std::uint64_t>(wanted.count, wanted.running_max - running);
}

void job_board::hand_out(const want& wanted, const exchange& to, std::size_t& bytes) {
  auto room = room_for(wanted);
  if (room == 0) return;
  auto& its = indexed().kinds[wanted.kind];
  for (auto left = moved_max; left > 0 && !its.waiting.empty(); --left) {
    if (its.waiting.begin()->second->second.due_ms > to.now_ms) break;
    change(*its.waiting.begin()->second, [](job& one) { one.state = job_state::ready; });
  }
  for (; room > 0 && !its.ready.empty() && bytes < batch_bytes_max; --room) {
    auto& next = *its.ready.begin()->second;
    bytes += weight_of(next.first, next.second);
    change(next, [&](job& one) {
      one.state = job_state::running;
      ++one.tries;
      one.tries_max = wanted.tries_max;
      one.token = ++kept.numbers;
      one.runner = to.runner;
    });
  }
}

std::uint64_t job_board::apply(const steer& what) {
  const auto make_ready = [&](job& one) {
    one.state = job_state::ready;
    one.due_ms = what.now_ms;
    one.tries = 0;
  };
  if (what.what == order::pause || what.what == order::resume) {
    const bool pauses = what.what == order::pause;
    return std::exchange(kept.kinds[what.whom].is_paused, pauses) != pauses ? 1 : 0;
  }
  if (what.what == order::retry_all) {
    auto& aside = indexed().kinds[what.whom].put_aside;
    const auto all = aside.size();
    while (!aside.empty()) change(*aside.begin()->second, make_ready);
    return all;
  }
  const auto found = kept.jobs.find(what.whom);
  if (found == kept.jobs.end()) return 0;
  const auto state = found->second.state;
  if (what.what == order::cancel)
    forget(*found);
  else if (state == job_state::waiting || state == job_state::put_aside)
    change(*found, make_ready);
  else
    return 0;
  return 1;
}

// -- queries ------------------------------------------------------------------------------------------------

std::vector<holder> job_board::busy() const {
  std::vector<holder> all;
  for (const auto& [id, its] : indexed().held) all.push_back(kept.roll.holders.at(id));
  return all;
}

outlook job_board::answer(const look& what) const {
  const auto is_due = [&](const queue& one) {
    return !one.empty() && one.begin()->second->second.due_ms <= what.now_ms;
  };
  const auto can_have = [&](const want& one) {
    return room_for(one) > 0 &&
           (!indexed().kinds[one.kind].ready.empty() || is_due(indexed().kinds[one.kind].waiting));
  };
  return {is_due(indexed().done) || std::ranges::any_of(what.wants, can_have), busy()};
}

listing job_board::answer(const find& what) const {
  const auto found = kept.jobs.find(what.id);
  return found == kept.jobs.end() ? listing{} : listing{{with_id(*found)}};
}

listing job_board::answer(const list& what) const {
  listing found;
  std::size_t scanned = 0, bytes = 0;
  const auto count_max = std::clamp<std::size_t>(what.count_max, 1, listed_max);
  for (auto one = kept.jobs.upper_bound(what.after); one != kept.jobs.end(); ++one) {
    if (found.jobs.size() == count_max || bytes >= batch_bytes_max || ++scanned > scanned_max) {
      found.next = std::prev(one)->first;
      break;
    }
    if (!what.kind.empty() && one->second.kind != what.kind) continue;
    if (what.states != 0 && (what.states & bit_of(one->second.state)) == 0) continue;
    bytes += weight_of(one->first, one->second);
    found.jobs.push_back(with_id(*one));
  }
  return found;
}

counts job_board::answer(const count&) const {
  counts all;
  for (const auto& [kind, so_far] : kept.kinds) {
    const auto& its = indexed().kinds[kind];
    all.kinds[kind] = {its.waiting.size(), its.ready.size(), its.running, its.put_aside.size(), so_far};
  }
  return all;
}

}  // namespace bulwark::consensus::jobs
