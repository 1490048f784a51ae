// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/core/send_window.hpp"

#include <algorithm>
#include <cstdint>

namespace bulwark {

namespace {

/// The queues of other senders look like distance. Without a limit, senders would outbid each other.
constexpr duration base_time_max = std::chrono::milliseconds{300};
constexpr std::size_t floors_without_queue = 3;
constexpr std::size_t growth_max = 4;
constexpr int unused_round_trips_max = 4;

}  // namespace

std::size_t send_window::bytes(instant now) const {
  return now - used_at_ > unused_round_trips_max * allowed_time() ? limits_.bytes_min : bytes_;
}

void send_window::on_acknowledged(std::size_t in_flight, instant sent_at, instant now) {
  using std::chrono::microseconds;
  const auto round_trip = std::max<duration>(now - sent_at, microseconds{1});
  if (in_flight <= std::min(limits_.bytes_min, floors_without_queue * limits_.bytes_floor))
    base_time_ = std::min({round_trip, base_time_ + (round_trip - base_time_) / 4, base_time_max});
  const auto fitting = static_cast<std::size_t>(
      std::uint64_t{in_flight} * (allowed_time() / microseconds{1}) / (round_trip / microseconds{1}));
  const auto before = bytes(now);
  const auto wanted = round_trip > allowed_time()
                          ? std::min(before, fitting)
                          : std::max(before, std::min(fitting, growth_max * in_flight));
  bytes_ = std::clamp(wanted, limits_.bytes_floor, limits_.bytes_max);
  if (growth_max * in_flight >= bytes_) used_at_ = now;
}

}  // namespace bulwark
