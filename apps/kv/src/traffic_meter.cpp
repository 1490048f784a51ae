// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/traffic_meter.hpp"

#include <algorithm>
#include <numeric>

namespace bulwark::kv {

void wait_counts::note(duration wait) {
  const auto wait_seconds = std::chrono::duration<double>{wait}.count();
  ++counts[static_cast<std::size_t>(std::ranges::lower_bound(bounds, wait_seconds) - bounds.begin())];
  seconds += wait_seconds;
}

void wait_counts::add(const wait_counts& other) {
  for (std::size_t at = 0; at < counts.size(); ++at) counts[at] += other.counts[at];
  seconds += other.seconds;
}

std::uint64_t wait_counts::requests() const {
  return std::accumulate(counts.begin(), counts.end(), std::uint64_t{0});
}

std::uint64_t traffic_sample::commands_a_second() const {
  const auto ms = static_cast<std::uint64_t>(length / std::chrono::milliseconds{1});
  return ms == 0 ? 0 : commands * 1000 / ms;
}

void traffic_meter::add(std::uint64_t commands, const wait_counts& waits) {
  const std::lock_guard lock{mutex_};
  for (auto* sample : {&open_, &total_}) {
    sample->commands += commands;
    sample->waits.add(waits);
  }
}

void traffic_meter::tick(instant now) {
  const std::lock_guard lock{mutex_};
  if (now - open_.end < std::chrono::milliseconds{950}) return;  // Ticks may be slightly early.
  if (samples_.size() == samples_max) samples_.pop_front();
  samples_.push_back({open_.number + 1, now, now - open_.end, open_.commands, open_.waits});
  open_ = {.number = open_.number + 1, .end = now};
}

traffic_sample traffic_meter::total() const {
  const std::lock_guard lock{mutex_};
  return total_;
}

traffic_sample traffic_meter::latest() const {
  const std::lock_guard lock{mutex_};
  return samples_.empty() ? traffic_sample{} : samples_.back();
}

std::vector<traffic_sample> traffic_meter::samples_after(std::uint64_t number) const {
  const std::lock_guard lock{mutex_};
  return {std::ranges::upper_bound(samples_, number, {}, &traffic_sample::number), samples_.end()};
}

}  // namespace bulwark::kv
