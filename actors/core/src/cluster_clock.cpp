// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/core/cluster_clock.hpp"

#include <algorithm>
#include <cstdlib>

#include "bulwark/actors/core/saturated_time.hpp"

namespace bulwark {

namespace {

/// A reading that has waited, for example while this process was paused, looks like a clock that was set
/// back. So a larger step back than this counts only once it has lasted for the confirmation time.
constexpr std::int64_t step_back_max_ms = 1000;
constexpr duration confirmation_time = std::chrono::milliseconds{1500};

std::int64_t steady_ms(instant time) {
  return std::chrono::floor<std::chrono::milliseconds>(time.time_since_epoch()).count();
}

bool times_agree(std::int64_t first_ms, std::int64_t second_ms) {
  return std::abs(first_ms - second_ms) <= cluster_clock::tolerance.count();
}

}  // namespace

void cluster_clock::on_reading(std::uint32_t peer, std::int64_t unix_ms, instant now, bool is_confirmed) {
  const auto offset_ms = std::clamp<std::int64_t>(unix_ms, 0, latest_time_ms) - steady_ms(now);
  auto& known = peers_.try_emplace(peer, peer_clock{offset_ms}).first->second;
  known.heard_at = now;
  if (offset_ms < known.offset_ms - step_back_max_ms) {
    if (!known.set_back_at) known.set_back_at = now;
    if (now - *known.set_back_at < confirmation_time) return;
  }
  known = {offset_ms, now, std::nullopt, is_confirmed};
  refresh(now);
}

void cluster_clock::refresh(instant now) {
  std::erase_if(peers_, [now](const auto& entry) { return now >= entry.second.heard_at + memory; });
  sorted_offsets_ms_.clear();
  next_refresh_ = instant::max();
  for (const auto& [peer, known] : peers_) {
    sorted_offsets_ms_.push_back(known.offset_ms);
    next_refresh_ = std::min(next_refresh_, known.heard_at + memory);
  }
  std::ranges::sort(sorted_offsets_ms_);
}

time_range cluster_clock::read(std::int64_t own_unix_ms, instant now) {
  if (now >= next_refresh_) refresh(now);
  const auto peers = sorted_offsets_ms_.size();
  // Returns the clock that `rank` others precede, among those of the peers and the local one.
  const auto clock_at = [&](std::size_t rank) {
    auto time_ms = own_unix_ms;
    if (rank > 0) time_ms = std::max(time_ms, steady_ms(now) + sorted_offsets_ms_[rank - 1]);
    if (rank < peers) time_ms = std::min(time_ms, steady_ms(now) + sorted_offsets_ms_[rank]);
    return times_agree(time_ms, own_unix_ms) ? own_unix_ms : time_ms;
  };
  const auto earliest_ms = clock_at(peers / 2), latest_ms = clock_at((peers + 1) / 2);
  // In an open tie, the earlier time is the safer guess: it ends no running timer early.
  const bool is_later_right = latest_ms != earliest_ms && is_confirmed_by_a_peer(latest_ms, now) &&
                              !is_confirmed_by_a_peer(earliest_ms, now);
  return {earliest_ms, is_later_right ? latest_ms : earliest_ms, latest_ms};
}

bool cluster_clock::confirms(std::int64_t own_unix_ms, instant now) {
  if (now >= next_refresh_) refresh(now);
  const auto agreeing = std::ranges::count_if(sorted_offsets_ms_, [&](std::int64_t offset_ms) {
    return times_agree(steady_ms(now) + offset_ms, own_unix_ms);
  });
  const auto known = std::ssize(sorted_offsets_ms_) + 1;
  return known >= 3 && 2 * (agreeing + 1) > known;
}

bool cluster_clock::is_confirmed_by_a_peer(std::int64_t time_ms, instant now) const {
  return std::ranges::any_of(peers_, [&](const auto& entry) {
    const auto& known = entry.second;
    return known.is_confirmed && times_agree(steady_ms(now) + known.offset_ms, time_ms);
  });
}

}  // namespace bulwark
