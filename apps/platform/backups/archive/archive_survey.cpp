// SPDX-License-Identifier: BSD-3-Clause
#include "archive_survey.hpp"

#include <algorithm>

namespace bulwark::backups {

void archive_contents::add_point(std::int64_t time_ms, std::int64_t gap_ms) {
  constexpr std::size_t periods_max = 32;
  ++points;
  if (periods.empty() || std::abs(time_ms - periods.back().second) > gap_ms)
    periods.emplace_back(time_ms, time_ms);
  periods.back().second = std::max(periods.back().second, time_ms);
  if (periods.size() <= periods_max) return;
  periods[1].first = periods[0].first;
  periods.erase(periods.begin());
}

pruning_rules::pruning_rules(const archive_head& head, std::int64_t now_ms, std::uint64_t uptime_ms,
                             std::uint64_t retention_ms)
    : bases_{head.bases} {
  for (const auto& base : bases_) {
    if (base.since.time_ms + static_cast<std::int64_t>(retention_ms) > now_ms ||
        base.uptime_ms + retention_ms > uptime_ms)
      continue;
    oldest_slots_[base.group] = base.slot;
    first_sequence_ = std::max(first_sequence_, base.since.sequence);
  }
}

bool pruning_rules::keeps_base_part(std::uint32_t group, numbered_object part) const {
  if (part.first < oldest_slot(group)) return false;
  bool has_earlier = false, has_later = false;
  for (const auto& base : bases_) {
    if (base.group != group) continue;
    if (base.id == part.second) return true;
    has_earlier = has_earlier || base.slot <= part.first;
    has_later = has_later || base.slot > part.first;
  }
  // A head that has been repaired does not list the bases before it.
  return !has_earlier || !has_later;
}

archive_survey::archive_survey(const archive_head& head, pruning_rules pruning, std::int64_t gap_ms)
    : rules{std::move(pruning)}, gap_ms_{gap_ms}, unvisited_{head.newest.groups} {}

bool archive_survey::step(object_store& objects) {
  if (!to_remove_.empty()) {
    objects.remove(to_remove_.front());
    to_remove_.pop_front();
  } else if (!has_visited_points_) {
    survey_points(objects);
    has_visited_points_ = true;
  } else if (!unvisited_.empty()) {
    survey_group(objects, unvisited_.begin()->first, unvisited_.begin()->second);
    unvisited_.erase(unvisited_.begin());
  }
  return !to_remove_.empty() || !unvisited_.empty();
}

void archive_survey::survey_points(object_store& objects) {
  for (const auto& object : objects.list(points_folder)) {
    const auto point = point_name::parse(object.name);
    if (!point) continue;
    if (!rules.keeps(*point)) {
      to_remove_.push_back(object.name);
      continue;
    }
    contents.add_point(point->time_ms, gap_ms_);
    contents.bytes += object.size;
  }
}

void archive_survey::survey_group(object_store& objects, std::uint32_t group,
                                  const group_position& position) {
  const auto parts = objects.list(base_folder(group)), pieces = objects.list(log_folder(group));
  const auto sort_out = [&](const std::vector<listed_object>& listing, auto keeps) {
    for (const auto& object : listing) {
      const auto numbers = numbered_object::parse(object.name);
      if (!numbers) continue;
      if (std::invoke(keeps, rules, group, *numbers))
        contents.bytes += object.size;
      else
        to_remove_.push_back(object.name);
    }
  };
  sort_out(parts, &pruning_rules::keeps_base_part);
  sort_out(pieces, &pruning_rules::keeps_log_piece);
  try {
    static_cast<void>(cover_log(group, position, pieces));
    for (std::uint64_t part = 0; part < position.base.parts(); ++part)
      if (const auto name = base_part_name(group, position.base, part);
          !std::ranges::binary_search(parts, name, {}, &listed_object::name))
        throw missing_object(name);
  } catch (const bad_object& gap) {
    missing[position.base.id] = gap.name;
  }
}

}  // namespace bulwark::backups
