// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>

#include "core/rows/row_view.hpp"

namespace bulwark::consensus::rows {

/// Holds rows in memory. It must not be changed once it is used as a view.
class map_view final : public row_view, public row_batch {
 public:
  using row_map = std::map<std::string, std::string, std::less<>>;

  std::optional<std::string> get(std::string_view name) const override {
    const auto row = rows.find(name);
    if (row == rows.end()) return std::nullopt;
    return row->second;
  }
  std::optional<std::string> get_cached(std::string_view name) const override { return get(name); }

  std::unique_ptr<row_cursor> open(row_range range, direction order) const override {
    return std::make_unique<cursor>(rows.lower_bound(range.from),
                                    rows.lower_bound(std::max(range.from, range.to)), order);
  }

  void put(std::string_view name, std::string_view value) override { rows[std::string{name}] = value; }
  void erase(std::string_view name) override { rows.erase(std::string{name}); }

  row_map rows;

 private:
  class cursor final : public row_cursor {
   public:
    cursor(row_map::const_iterator begin, row_map::const_iterator end, direction order)
        : next_{begin}, end_{end}, order_{order} {}

    bool next() override {
      if (next_ == end_) return false;
      current_ = order_ == direction::ascending ? next_++ : --end_;
      return true;
    }
    std::string_view name() const override { return current_->first; }
    std::string_view value() const override { return current_->second; }

   private:
    row_map::const_iterator current_, next_, end_;
    const direction order_;
  };
};

}  // namespace bulwark::consensus::rows
