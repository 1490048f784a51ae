// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/core/circuit_breaker.hpp"

#include <algorithm>

namespace bulwark {

std::optional<circuit_breaker::ticket> circuit_breaker::admit(instant now) {
  if (state_ == circuit_state::closed) return epoch_;
  if (state_ == circuit_state::open && now < next_trial_) return std::nullopt;
  if (state_ == circuit_state::open) enter(circuit_state::half_open);
  // Trial calls that never end must not keep the circuit half-open forever.
  if (now >= next_trial_) trials_ = static_cast<std::uint32_t>(samples_.size());
  if (trials_ >= options_.trial_calls) return std::nullopt;
  ++trials_;
  next_trial_ = now + std::max(options_.open_for, options_.open_max);
  return epoch_;
}

duration circuit_breaker::retry_after(instant now) const {
  return state_ == circuit_state::open ? next_trial_ - now
                                       : std::min<duration>(options_.open_for, std::chrono::seconds{1});
}

void circuit_breaker::record(ticket admitted, call_verdict verdict, duration length, instant now) {
  if (options_ == circuit_breaker_options{} || !is_current(admitted)) return;
  const bool is_trial = state_ == circuit_state::half_open;
  const bool was_slow = options_.slow_after > duration::zero() && length > options_.slow_after;
  if (verdict == call_verdict::inconclusive) {
    if (is_trial && trials_ > samples_.size()) --trials_;
    return;
  }
  add({verdict == call_verdict::failed, was_slow}, is_trial ? options_.trial_calls : options_.window);
  if (!is_trial && samples_.size() < std::min(options_.calls_min, options_.window)) return;
  // A trial ends as soon as its remaining calls cannot change the result.
  const auto calls = static_cast<double>(is_trial ? options_.trial_calls : samples_.size());
  const bool is_failing = options_.failure_rate > 0 && failures_ / calls >= options_.failure_rate;
  if (is_failing || slow_calls_ / calls >= options_.slow_rate) {
    cause_ = std::to_string(is_failing ? failures_ : slow_calls_) + " of " + std::to_string(samples_.size()) +
             (is_trial ? " trial calls" : " calls") + (is_failing ? " failed" : " were slow");
    pause_ =
        is_trial ? std::max(options_.open_for, std::min(2 * pause_, options_.open_max)) : options_.open_for;
    next_trial_ = now + pause_;
    enter(circuit_state::open);
  } else if (is_trial && samples_.size() == options_.trial_calls) {
    enter(circuit_state::closed);
  }
}

void circuit_breaker::add(sample latest, std::size_t window) {
  samples_.push_back(latest);
  if (latest.has_failed) ++failures_;
  if (latest.was_slow) ++slow_calls_;
  if (samples_.size() <= window) return;
  if (samples_.front().has_failed) --failures_;
  if (samples_.front().was_slow) --slow_calls_;
  samples_.pop_front();
}

void circuit_breaker::enter(circuit_state next) {
  state_ = next;
  ++epoch_;
  samples_.clear();
  failures_ = slow_calls_ = trials_ = 0;
}

}  // namespace bulwark
