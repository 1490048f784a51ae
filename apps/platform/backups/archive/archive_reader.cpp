// SPDX-License-Identifier: BSD-3-Clause
#include "archive_reader.hpp"

#include <algorithm>

#include "backup/logged_slots.hpp"

namespace bulwark::backups {

std::size_t archive_reader::count_up_to(std::optional<std::int64_t> time_ms) const {
  auto count = points_.size();
  while (time_ms && count > 0 && points_[count - 1].time_ms > *time_ms) --count;
  return count;
}

restore_point archive_reader::choose(std::optional<std::int64_t> time_ms) {
  if (points_.empty()) {
    if (!store_.objects().get(head_name)) throw archive_error{"there is no archive at this location"};
    const auto newest = read_head(store_).newest.name;
    if (newest.sequence == 0) throw archive_error{"the archive has no restore point yet"};
    throw missing_object(newest.text());
  }
  const auto count = count_up_to(time_ms);
  if (count == 0)
    throw archive_error{"the archive has no restore point up to that time; its oldest is " +
                        cluster::time_text(points_.front().time_ms)};
  auto point = read_point(store_, points_[count - 1]);
  if (point.name.time_ms != time_ms) require_no_better(count - 1, time_ms);
  return point;
}

/// Each point names the one before it, and the head names the last.
void archive_reader::require_no_better(std::size_t chosen, std::optional<std::int64_t> time_ms) {
  const auto sequence = points_[chosen].sequence;
  const bool is_last = chosen + 1 == points_.size();
  if (!is_last && points_[chosen + 1].sequence <= sequence + 1) return;
  const auto missing =
      is_last ? read_head(store_).newest.name : read_point(store_, points_[chosen + 1]).previous;
  if (missing.sequence <= sequence ||
      (missing.sequence == sequence + 1 && time_ms && missing.time_ms > *time_ms))
    return;
  // The cluster may have written it since the listing.
  if (!store_.objects().get(missing.text())) throw missing_object(missing.text());
}

std::string archive_reader::read(const restore_point& point, const std::string& name) {
  auto content = store_.get(name, point.owner);
  intact_.insert(name);
  return content;
}

const std::vector<listed_object>& archive_reader::log_listing(std::uint32_t group) {
  if (!log_listings_.contains(group)) log_listings_[group] = store_.objects().list(log_folder(group));
  return log_listings_.at(group);
}

void archive_reader::read_base(const restore_point& point, std::uint32_t group,
                               const std::function<void(std::string_view)>& take) {
  const auto& base = point.groups.at(group).base;
  for (std::uint64_t part = 0; part < base.parts(); ++part)
    take(read(point, base_part_name(group, base, part)));
}

void archive_reader::read_log(const restore_point& point, std::uint32_t group, const slot_visitor& visit) {
  const auto& position = point.groups.at(group);
  auto next = position.base.slot + 1;
  for (const auto& [name, last] : cover_log(group, position, log_listing(group))) {
    const auto content = read(point, name);
    std::string_view rest = content;
    for (auto slot = numbered_object::parse(name).value().first; slot <= last; ++slot) {
      const auto commands = consensus::take_logged_slot(rest);
      if (!commands)
        throw bad_object{bad_object::fault::damaged, name, "the object " + name + " lacks some of its slots"};
      if (slot == next) visit(next++, *commands);
    }
  }
}

std::vector<std::string> archive_reader::objects_of(const restore_point& point) {
  std::vector<std::string> names;
  for (const auto& [group, position] : point.groups) {
    for (std::uint64_t part = 0; part < position.base.parts(); ++part)
      names.push_back(base_part_name(group, position.base, part));
    for (auto& piece : cover_log(group, position, log_listing(group))) names.push_back(std::move(piece.name));
  }
  return names;
}

void archive_reader::check(const restore_point& point) {
  for (const auto& name : objects_of(point))
    if (!intact_.contains(name)) static_cast<void>(read(point, name));
}

bool archive_reader::is_affected(const point_name& name, const bad_object& fault) try {
  return std::ranges::contains(objects_of(read_point(store_, name)), fault.name);
} catch (const bad_object&) {
  return true;
}

std::optional<point_name> archive_reader::find_usable(std::optional<std::int64_t> time_ms) {
  for (auto end = points_.begin() + static_cast<std::ptrdiff_t>(count_up_to(time_ms));
       end != points_.begin();) {
    const auto candidate = *--end;
    try {
      check(read_point(store_, candidate));
      return candidate;
    } catch (const bad_object& fault) {
      if (fault.name == candidate.text() && fault.cause != bad_object::fault::other_key) continue;
      // The points that need one object or key follow each other, and may be thousands. So the steps back
      // double, and a binary search then finds the first of them.
      std::ptrdiff_t step = 1;
      for (; step <= end - points_.begin() && is_affected(*(end - step), fault); step *= 2) end -= step;
      end = std::partition_point(end - std::min(step - 1, end - points_.begin()), end,
                                 [&](const point_name& name) { return !is_affected(name, fault); });
    }
  }
  return std::nullopt;
}

}  // namespace bulwark::backups
