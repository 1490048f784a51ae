// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/core/send_window.hpp"

#include <algorithm>
#include <cstdint>

namespace bulwark {

namespace {

constexpr duration base_time_max = std::chrono::milliseconds{300};
constexpr duration short_base_time = std::chrono::milliseconds{40};
constexpr std::size_t floors_without_queue = 3;
constexpr std::size_t growth_max = 4;
constexpr int unused_round_trips_max = 4;

}  // namespace

std::size_t send_window::bytes(instant now) const {
  return now - used_at_ > unused_round_trips_max * allowed_time() ? std::min(bytes_, limits_.bytes_min)
                                                                  : bytes_;
}

void send_window::on_acknowledged(std::size_t in_flight, instant sent_at, instant now) {
  using std::chrono::microseconds;
  const auto round_trip = std::max<duration>(now - sent_at, microseconds{1});
  // A base time that included other senders' queues would let this one build a longer queue, and so on. Once
  // the base time is large, it therefore grows only as far as the window needs to move at all.
  const bool may_grow = base_time_ < short_base_time || round_trip + round_trip / 8 > allowed_time();
  if (base_time_ == duration::zero()) base_time_ = round_trip;
  if (may_grow && in_flight <= std::min(limits_.bytes_min, floors_without_queue * limits_.bytes_floor))
    base_time_ += (round_trip - base_time_) / (base_time_ < short_base_time ? 4 : 32);
  base_time_ = std::min({base_time_, round_trip, base_time_max});
  const auto fitting = static_cast<std::size_t>(
      std::uint64_t{in_flight} * (allowed_time() / microseconds{1}) / (round_trip / microseconds{1}));
  const auto before = bytes(now);
  // Senders that share a queue see the same delay. The constant makes their windows converge to the same
  // size.
  const auto share = limits_.bytes_floor < limits_.bytes_min ? limits_.bytes_floor : 0;
  const auto wanted = round_trip > allowed_time()
                          ? std::min(before + share / 4, fitting + share)
                          : std::max(before, std::min(fitting + share, growth_max * in_flight));
  bytes_ = std::clamp(wanted, limits_.bytes_floor, limits_.bytes_max);
  if (growth_max * in_flight >= bytes_) used_at_ = now;
}

}  // namespace bulwark
