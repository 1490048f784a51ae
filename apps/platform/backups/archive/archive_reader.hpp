// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <set>

#include "archive_format.hpp"

namespace bulwark::backups {

/// Reads the restore points of an archive. All functions throw archive_error.
class archive_reader {
 public:
  using slot_visitor = std::function<void(std::uint64_t slot, const std::vector<std::string_view>& commands)>;

  explicit archive_reader(sealed_store& store) : store_{store}, points_{list_points(store.objects())} {}

  /// The oldest comes first.
  [[nodiscard]] const std::vector<point_name>& points() const { return points_; }
  /// Returns the last point up to this time, or the newest. It fails if a better one has disappeared.
  [[nodiscard]] restore_point choose(std::optional<std::int64_t> time_ms);

  void read_base(const restore_point& point, std::uint32_t group,
                 const std::function<void(std::string_view)>& take);
  /// Visits the slots after the base, up to the point.
  void read_log(const restore_point& point, std::uint32_t group, const slot_visitor& visit);
  /// Reads and authenticates the objects that the point needs, except those that it has read before.
  void check(const restore_point& point);

  /// Returns the newest point up to this time whose objects are all intact.
  [[nodiscard]] std::optional<point_name> find_usable(std::optional<std::int64_t> time_ms);

 private:
  /// Returns the number of points up to and including the last one that is not after the time.
  [[nodiscard]] std::size_t count_up_to(std::optional<std::int64_t> time_ms) const;
  void require_no_better(std::size_t chosen, std::optional<std::int64_t> time_ms);
  [[nodiscard]] const std::vector<listed_object>& log_listing(std::uint32_t group);
  [[nodiscard]] std::vector<std::string> objects_of(const restore_point& point);
  [[nodiscard]] std::string read(const restore_point& point, const std::string& name);
  [[nodiscard]] bool is_affected(const point_name& name, const bad_object& fault);

  sealed_store& store_;
  const std::vector<point_name> points_;
  std::map<std::uint32_t, std::vector<listed_object>> log_listings_;
  std::set<std::string> intact_;
};

}  // namespace bulwark::backups
