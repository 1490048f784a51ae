// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/core/admission_control.hpp"

#include <algorithm>

namespace bulwark {

namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

constexpr duration quick_wait_max = milliseconds{100};
constexpr duration burst_time_max = milliseconds{2000};
/// A single pause makes one turnover slow, and its backlog perhaps the next.
constexpr unsigned slow_turnovers_of_overload = 3;
constexpr int burst_factor = 5;
constexpr duration period = milliseconds{500};
/// A queue that is served in batches is often empty for a moment, even under overload.
constexpr duration empty_time_of_recovery = milliseconds{1000};

}  // namespace

bool admission_control::is_slow(const turnover& running, instant now) const {
  return now - running.began > quick_wait_max + 2 * service_time_;
}

bool admission_control::is_overloaded(instant now) const {
  return slow_since_ && slow_turnovers_ >= slow_turnovers_of_overload && now - *slow_since_ > burst_time_max;
}

void admission_control::observe(std::size_t length, instant now) {
  const bool has_recovered = turnover_
                                 ? (turnover_->entries_left == 0 || length == 0) && !is_slow(*turnover_, now)
                                 : now - empty_since_ > empty_time_of_recovery;
  if (has_recovered && now - refused_at_ > empty_time_of_recovery) {
    slow_since_.reset();
    slow_turnovers_ = 0;
  }
  if (turnover_ && is_slow(*turnover_, now) && !slow_since_) slow_since_ = turnover_->began;
  if (turnover_ && (turnover_->entries_left == 0 || length == 0)) {
    if (slow_since_) ++slow_turnovers_;
    turnover_.reset();
    empty_since_ = now;
  }
  if (!turnover_ && length > 0) turnover_ = {now, length};
}

void admission_control::advance_periods(instant now) {
  if (now - period_began_ < period) return;
  const auto passed = static_cast<std::size_t>((now - period_began_) / period);
  if (passed >= periods) {
    served_ = {};
    period_began_ = now;
    return;
  }
  std::shift_right(served_.begin(), served_.end(), static_cast<std::ptrdiff_t>(passed));
  std::fill_n(served_.begin(), passed, 0);
  period_began_ += period * passed;
}

void admission_control::on_served(std::size_t count, std::size_t length, instant now) {
  advance_periods(now);
  served_.front() += count;
  if (count > 0) last_served_at_ = now;
  if (turnover_) turnover_->entries_left -= std::min(count, turnover_->entries_left);
  observe(length, now);
}

bool admission_control::fits(std::size_t length, duration wait, instant now) {
  if (length < (is_overloaded(now) ? overloaded_length_min : burst_length_min)) return true;
  advance_periods(now);
  const auto served_within = [time = wait + 2 * service_time_](std::uint64_t served, duration measured) {
    constexpr auto shortest_measurement = quick_wait_max / microseconds{1};
    return served * static_cast<std::uint64_t>(time / microseconds{1}) /
           static_cast<std::uint64_t>(std::max(measured / microseconds{1}, shortest_measurement));
  };
  if (is_overloaded(now))
    return length <= served_within(std::max({served_[0], served_[1], served_[2]}), period);
  if (length <= served_within(std::ranges::max(served_), period)) return true;
  // A burst has not had a whole period yet to show what the queue can do. While its first batch is under way,
  // only the batch before that is known, and it was not slow.
  const auto age = now - *slow_since_;
  const auto shown = age < period && last_served_at_ <= *slow_since_ ? duration::zero() : age;
  if (age < period && *slow_since_ < period_began_ && length <= served_within(served_[0] + served_[1], shown))
    return true;
  return length <= served_within(served_.front(), std::min(shown, now - period_began_));
}

bool admission_control::admits(std::size_t length, duration queue_time, instant now) {
  observe(length, now);
  if (!slow_since_ || queue_time == duration::zero()) return true;
  // A short queue is no danger. Its clients may well wait for their answers, and only have a slow machine.
  const auto wait = length < burst_length_min ? 2 * queue_time : queue_time / parts_;
  if (fits(length, is_overloaded(now) ? wait : burst_factor * wait, now)) return true;
  refused_at_ = now;
  return false;
}

bool admission_control::admits_within(std::size_t length, duration limit, instant now) {
  observe(length, now);
  return !slow_since_ || fits(length, std::clamp<duration>(limit, {}, std::chrono::hours{1}), now);
}

}  // namespace bulwark
