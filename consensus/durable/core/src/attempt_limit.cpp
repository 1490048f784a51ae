// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/attempt_limit.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace bulwark::consensus {

namespace {

constexpr duration adjustment_period = std::chrono::milliseconds{100};
constexpr duration calm_time = std::chrono::seconds{1};
/// In a severe overload, attempts still open, but time out before their later steps. The absence of those
/// steps is then no sign of recovery, so their last slow measurement counts for this long.
constexpr duration stall_time_max = std::chrono::seconds{10};
/// Each step may wait for this part of the queue time.
constexpr int queue_time_parts = 5;
constexpr std::size_t many_attempts = 128;
constexpr double change_min = 0.5, change_max = 1.1;
constexpr std::size_t samples_max = 1024;

/// Returns the lower median, and empties the list.
std::optional<duration> take_median(std::vector<duration>& times) {
  if (times.empty()) return std::nullopt;
  const auto middle = times.begin() + (std::ssize(times) - 1) / 2;
  std::nth_element(times.begin(), middle, times.end());
  const auto median = *middle;
  times.clear();
  return median;
}

}  // namespace

bool attempt_limit::begin(bool is_retry, duration queue_time, instant now) {
  if (now >= period_ends_) adjust(queue_time, now);
  if (queue_time != duration::zero() && running_ >= limit_ + (is_retry ? limit_ / 4 : 0)) {
    refused_at_ = now;
    return false;
  }
  ++running_;
  return true;
}

void attempt_limit::on_step(step kind, duration time) {
  auto& recent = steps_[static_cast<std::size_t>(kind)].recent;
  if (recent.size() < samples_max) recent.push_back(time);
}

void attempt_limit::adjust(duration queue_time, instant now) {
  // After a quiet time, nothing is known about the load.
  if (now - std::exchange(period_ends_, now + adjustment_period) > calm_time)
    for (auto& times : steps_) times = {.unloaded = times.unloaded};
  // A few attempts are no danger, unless they come near their timeout.
  const auto wait = running_ < many_attempts ? queue_time / 2 : queue_time / queue_time_parts;
  const auto& opening = steps_[static_cast<std::size_t>(step::open)];
  const bool have_attempts_ended = !steps_[static_cast<std::size_t>(step::propose)].recent.empty();
  std::optional<double> change;
  for (auto& times : steps_) {
    if (const auto median = take_median(times.recent)) {
      if (running_ <= attempts_always_admitted) times.unloaded += (*median - times.unloaded) / 4;
      times.change = std::chrono::duration<double>{times.unloaded + wait} / std::max(*median, duration{1});
      times.measured_at = now;
    } else if (have_attempts_ended && &times != &opening) {
      times = {.unloaded = times.unloaded};  // Attempts do not get stuck at this step, but do without it.
    }
    const bool is_stalled = times.change < 1 && now - opening.measured_at < calm_time;
    if (now - times.measured_at < (is_stalled ? stall_time_max : calm_time))
      change = std::min(change.value_or(times.change), times.change);
  }
  // After a failover, the first steps to end are all slow.
  const bool was_slow = std::exchange(is_slow_, change.value_or(1) < 1);
  if (!(was_slow && is_slow_) && now - refused_at_ > calm_time) {
    limit_ = unlimited;
    return;
  }
  // Without any step, the running attempts are stuck, and a few new ones have to find out whether others are.
  const auto factor = change ? std::clamp(*change, change_min, change_max) : 1.04;
  // Attempts that come in groups reach the limit although few of them run between two groups.
  if (!is_slow_ && running_ < limit_ / 2) {
    limit_ = std::min(2 * limit_, unlimited);
    return;
  }
  limit_ =
      std::max(attempts_always_admitted, static_cast<std::size_t>(static_cast<double>(running_) * factor));
}

}  // namespace bulwark::consensus
