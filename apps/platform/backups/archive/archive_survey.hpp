// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <deque>
#include <set>

#include "archive_format.hpp"

namespace bulwark::backups {

/// Summarizes what an archive has.
struct archive_contents {
  std::uint64_t points = 0, bytes = 0;
  /// These are the periods with restore points, as their first and last times. The oldest comes first.
  std::vector<std::pair<std::int64_t, std::int64_t>> periods{};

  /// A point that is more than `gap_ms` from the last one begins a new period.
  void add_point(std::int64_t time_ms, std::int64_t gap_ms);
};

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(archive_contents, points, bytes, periods)

/// Decides which objects the retention no longer needs. It keeps the newest base of each group that was
/// already in use when the retention began, and everything after it.
class pruning_rules {
 public:
  /// A base counts as that old only if both the time of day and the uptime say so.
  pruning_rules(const archive_head& head, std::int64_t now_ms, std::uint64_t uptime_ms,
                std::uint64_t retention_ms);

  [[nodiscard]] bool keeps(const point_name& point) const { return point.sequence >= first_sequence_; }
  [[nodiscard]] bool keeps(const base_adoption& base) const { return base.slot >= oldest_slot(base.group); }
  /// This also rejects the parts of an abandoned upload, once a later base is in use.
  [[nodiscard]] bool keeps_base_part(std::uint32_t group, numbered_object part) const;
  [[nodiscard]] bool keeps_log_piece(std::uint32_t group, numbered_object slots) const {
    return slots.second > oldest_slot(group);
  }

 private:
  [[nodiscard]] std::uint64_t oldest_slot(std::uint32_t group) const {
    return oldest_slots_.contains(group) ? oldest_slots_.at(group) : 0;
  }

  std::vector<base_adoption> bases_;
  std::map<std::uint32_t, std::uint64_t> oldest_slots_;
  std::uint64_t first_sequence_ = 0;
};

/// Goes through an archive in small steps. It prunes it, measures it, and looks for objects that have
/// disappeared. Points are removed before the objects that they need.
class archive_survey {
 public:
  archive_survey(const archive_head& head, pruning_rules rules, std::int64_t gap_ms);

  /// Returns false when it has finished. It throws archive_error, and may then be called again.
  [[nodiscard]] bool step(object_store& objects);

  const pruning_rules rules;
  archive_contents contents;
  /// Maps the IDs of the bases of the newest point to an object that is missing from them, or from the log
  /// after them.
  std::map<std::uint64_t, std::string> missing;

 private:
  void survey_points(object_store& objects);
  void survey_group(object_store& objects, std::uint32_t group, const group_position& position);

  const std::int64_t gap_ms_;
  std::map<std::uint32_t, group_position> unvisited_;
  bool has_visited_points_ = false;
  std::deque<std::string> to_remove_;
};

}  // namespace bulwark::backups
