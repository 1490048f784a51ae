// SPDX-License-Identifier: BSD-3-Clause
#include "move_watch.hpp"

#include <algorithm>
#include <utility>

namespace bulwark::consensus::placement {

namespace {

constexpr unsigned deadline_doublings_max = 6;
constexpr duration stall_time_reported = std::chrono::seconds{10};

}  // namespace

void move_watch::observe(const partition_map& map, const census& replicas, instant now) {
  now_ = now;
  for (std::uint32_t index = 0; index < map.partitions.size(); ++index) {
    const auto& entry = map.partitions[index];
    if (!entry.move) continue;
    auto& move = moves_[index];
    if (move.source != entry.move->source) move = {entry.move->source, now};
    move.last_seen = now;
    observe(move, *entry.find(entry.move->target), replicas.find(number(entry.move->target), index));
  }
  // After a failed attempt, the next one continues the same move.
  std::erase_if(moves_, [&](const auto& watched) {
    const auto& [index, move] = watched;
    const bool may_continue = move.is_overdue && index < map.partitions.size() &&
                              map.partitions[index].find(move.source) &&
                              now - move.last_seen < 2 * avoidance_time;
    return move.last_seen != now && !may_continue;
  });
  std::erase_if(avoided_until_, [now](const auto& avoided) { return now >= avoided.second; });
}

void move_watch::observe(watched_move& move, const assignment& target, const replica_summary* replica) {
  if (std::exchange(move.assignment_version, target.version) != target.version) {
    if (std::exchange(move.is_overdue, false)) ++move.failed_attempts;
    move.began = move.progress_at = now_;
    move.progress = {};
  }
  if (replica && std::pair{replica->applied, replica->snapshot_bytes} > move.progress) {
    move.progress = {replica->applied, replica->snapshot_bytes};
    move.progress_at = now_;
  }
  const int factor = 1 << std::min(move.failed_attempts, deadline_doublings_max);
  if (now_ - move.progress_at < factor * stall_time_max && now_ - move.began < factor * move_time_max) return;
  move.is_overdue = true;
  avoided_until_[target.node] = now_ + avoidance_time;
}

std::set<std::uint32_t> move_watch::overdue() const {
  std::set<std::uint32_t> partitions;
  for (const auto& [index, move] : moves_)
    if (move.is_overdue && move.last_seen == now_) partitions.insert(index);
  return partitions;
}

bool move_watch::should_avoid(node_id node) const { return avoided_until_.contains(node); }

duration move_watch::age_of(std::uint32_t partition) const {
  return moves_.contains(partition) ? now_ - moves_.at(partition).first_began : duration::zero();
}

bool move_watch::is_stuck(std::uint32_t partition) const {
  if (!moves_.contains(partition)) return false;
  const auto& move = moves_.at(partition);
  const bool has_progressed = move.progress_at > move.began;
  return move.is_overdue || now_ - move.progress_at >= stall_time_reported ||
         (move.failed_attempts > 0 && !has_progressed);
}

}  // namespace bulwark::consensus::placement
