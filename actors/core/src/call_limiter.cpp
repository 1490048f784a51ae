// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/core/call_limiter.hpp"

namespace bulwark {

namespace {

/// Nobody knows when a running call will end, so the delay is a guess.
limiter_decision lack_of_room(std::uint64_t call, bool is_closed) {
  return {call, is_closed ? call_rejection::no_limiter : call_rejection::concurrency_limit,
          std::chrono::milliseconds{100}};
}

}  // namespace

bool call_limiter::has_room() const {
  return options_.concurrency.calls == 0 || running_.size() < options_.concurrency.calls;
}

void call_limiter::request(std::uint64_t call, std::uint64_t caller, duration timeout, instant now,
                           decisions& out) {
  tick(now, out);
  if (running_.contains(call) || waiting_.contains(call)) return;
  if (!options_.rate.per_caller) caller = 0;
  const auto delay = arrivals_rate_.delay_of(caller, now);
  const bool is_queue_full = waiting_.size() >= options_.queue_max;
  if (delay > duration::zero() && (is_queue_full || delay > std::min(timeout, options_.rate.wait_max)))
    return out.push_back({call, call_rejection::rate_limit, delay});
  const auto earliest = std::max(now + delay, opens_at_);
  const auto wait_max = std::min(timeout, earliest - now + options_.concurrency.wait_max);
  const bool starts_now = delay == duration::zero() && has_room() && now >= opens_at_ &&
                          starts_rate_.delay_of(caller, now) == duration::zero();
  if (!starts_now && (is_queue_full || wait_max <= duration::zero()))
    return out.push_back(lack_of_room(call, now < opens_at_));
  arrivals_rate_.take(caller, now);
  start_or_queue(call, {{earliest, ++arrivals_}, now + wait_max, caller}, now, out);
}

void call_limiter::start_or_queue(std::uint64_t call, waiting_call entry, instant now, decisions& out) {
  auto& earliest = entry.position.first;
  earliest = std::max(earliest, now + starts_rate_.delay_of(entry.caller, now));
  if (earliest <= now && has_room()) {
    starts_rate_.take(entry.caller, now);
    running_.insert(call);
    return out.push_back({call});
  }
  waiting_.emplace(call, entry);
  queue_.emplace(entry.position, call);
  deadlines_.emplace(entry.deadline, call);
}

void call_limiter::release(std::uint64_t call, instant now, decisions& out) {
  running_.erase(call);
  if (waiting_.contains(call)) withdraw(call);
  tick(now, out);
}

call_limiter::waiting_call call_limiter::stop_waiting(std::uint64_t call) {
  const auto entry = waiting_.extract(call).mapped();
  queue_.erase(entry.position);
  deadlines_.erase({entry.deadline, call});
  return entry;
}

/// A returned token has the same time as another one, which is safe only while starts are limited as well.
void call_limiter::withdraw(std::uint64_t call) {
  const auto entry = stop_waiting(call);
  if (options_.concurrency.calls > 0) arrivals_rate_.give_back(entry.caller);
}

void call_limiter::tick(instant now, decisions& out) {
  while (!queue_.empty() && queue_.begin()->first.first <= now && has_room()) {
    const auto call = queue_.begin()->second;
    start_or_queue(call, stop_waiting(call), now, out);
  }
  while (!deadlines_.empty() && deadlines_.begin()->first <= now) {
    const auto call = deadlines_.begin()->second;
    withdraw(call);
    out.push_back(lack_of_room(call, now < opens_at_));
  }
}

std::optional<instant> call_limiter::next_wakeup() const {
  if (waiting_.empty()) return std::nullopt;
  const auto deadline = deadlines_.begin()->first;
  return has_room() ? std::min(deadline, queue_.begin()->first.first) : deadline;
}

}  // namespace bulwark
