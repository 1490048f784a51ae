// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/core/lease_table.hpp"
#include "bulwark/consensus/core/migration.hpp"

namespace bulwark::consensus::migration {

/// Visits one page of a table's maps. The limits bound both the time and the size of a step.
class page_walker {
 public:
  explicit page_walker(position from) : next_{std::move(from)} {}

  /// Call this for each map, always in the same order. `visit(key, value)` returns the size of an entry that
  /// belongs to the page, and otherwise 0. It may erase that entry.
  template <class Map, class Visitor>
  void walk(Map& entries, Visitor visit) {
    if (sections_++ != next_.section) return;
    auto entry = entries.lower_bound(next_.key);
    for (; entry != entries.end() && bytes_ < batch_bytes_max && visited_ < visited_max; ++visited_) {
      auto& [key, value] = *entry++;
      bytes_ += visit(key, value);
    }
    if (entry == entries.end())
      next_ = {next_.shard, next_.section + 1};
    else
      next_.key = entry->first;
  }

  [[nodiscard]] const position& next() const { return next_; }
  [[nodiscard]] bool is_finished() const { return next_.section >= sections_; }

 private:
  static constexpr std::size_t visited_max = 65'536;

  position next_;
  std::uint32_t sections_ = 0;
  std::size_t bytes_ = 0;
  std::size_t visited_ = 0;
};

}  // namespace bulwark::consensus::migration
