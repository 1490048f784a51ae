// SPDX-License-Identifier: BSD-3-Clause
#include "merged_view.hpp"

#include <utility>

namespace bulwark::consensus::rows {

namespace {

bool precedes(std::string_view left, std::string_view right, direction order) {
  return order == direction::ascending ? left < right : right < left;
}

class merged_view final : public row_view {
 public:
  merged_view(const std::vector<std::shared_ptr<shared_changes>>& sets,
              std::shared_ptr<const row_view> stored)
      : stored_{std::move(stored)} {
    layers_.reserve(sets.size());
    for (const auto& set : sets) {
      const std::lock_guard guard{set->mutex};
      layers_.push_back({set, set->readers.insert(set->last_sequence)});
    }
  }
  ~merged_view() override {
    for (const auto& [set, reader] : layers_) {
      const std::lock_guard guard{set->mutex};
      set->readers.erase(reader);
    }
  }

  std::optional<std::string> get(std::string_view name) const override {
    return look_up(name).finish(*stored_, name);
  }
  std::optional<std::string> get_cached(std::string_view name) const override {
    return look_up(name).finish(cached_view{*stored_}, name);
  }

  std::unique_ptr<row_cursor> open(row_range range, direction order) const override;

  [[nodiscard]] row_lookup look_up(std::string_view name) const {
    row_lookup lookup;
    for (const auto& [set, reader] : layers_) {
      const std::lock_guard guard{set->mutex};
      set->changes.look_up(name, *reader, lookup);
      if (!lookup.needs_older()) break;
    }
    return lookup;
  }

  /// Returns the first changed name of the range in this direction.
  [[nodiscard]] std::optional<std::string> first_changed(const row_range& range, direction order) const {
    std::optional<std::string> first;
    for (const auto& [set, reader] : layers_) {
      const std::lock_guard guard{set->mutex};
      const auto* const name = order == direction::ascending ? set->changes.first_name(range.from)
                                                             : set->changes.last_name(range.to);
      if (name && range.from <= *name && *name < range.to && (!first || precedes(*name, *first, order)))
        first = *name;
    }
    return first;
  }

 private:
  struct layer {
    std::shared_ptr<shared_changes> set;
    std::multiset<std::uint64_t>::const_iterator reader;
  };

  const std::shared_ptr<const row_view> stored_;
  std::vector<layer> layers_;
};

class merged_cursor final : public row_cursor {
 public:
  merged_cursor(const merged_view& view, std::unique_ptr<row_cursor> stored, row_range range, direction order)
      : view_{view},
        stored_{std::move(stored)},
        order_{order},
        rest_{std::move(range)},
        next_changed_{view.first_changed(rest_, order)} {}

  bool next() override {
    for (changed_value_.reset(); !changed_value_;) {
      if (is_stored_used_) has_stored_ = stored_->next();
      is_stored_used_ = has_stored_ && !(next_changed_ && precedes(*next_changed_, stored_->name(), order_));
      if (is_stored_used_ && stored_->name() != next_changed_) return true;
      if (!next_changed_) return false;

      changed_name_ = *std::move(next_changed_);
      if (order_ == direction::ascending) {
        rest_.from = changed_name_ + '\0';
      } else {
        rest_.to = changed_name_;
      }
      next_changed_ = view_.first_changed(rest_, order_);
      auto lookup = view_.look_up(changed_name_);
      if (is_stored_used_ && lookup.needs_older())
        lookup.add_older(change_kind::put, std::string{stored_->value()});
      changed_value_ = lookup.finish();
    }
    return true;
  }
  std::string_view name() const override {
    return changed_value_ ? std::string_view{changed_name_} : stored_->name();
  }
  std::string_view value() const override {
    return changed_value_ ? std::string_view{*changed_value_} : stored_->value();
  }

 private:
  const merged_view& view_;
  const std::unique_ptr<row_cursor> stored_;
  const direction order_;
  row_range rest_;  ///< The changes in this range have not been passed yet.
  std::optional<std::string> next_changed_;
  std::string changed_name_;
  std::optional<std::string> changed_value_;  ///< Without this, the current row is that of `stored_`.
  bool has_stored_ = false, is_stored_used_ = true;
};

std::unique_ptr<row_cursor> merged_view::open(row_range range, direction order) const {
  return std::make_unique<merged_cursor>(*this, stored_->open(range, order), range, order);
}

}  // namespace

std::shared_ptr<const row_view> make_merged_view(const std::vector<std::shared_ptr<shared_changes>>& sets,
                                                 std::shared_ptr<const row_view> stored) {
  return std::make_shared<merged_view>(sets, std::move(stored));
}

}  // namespace bulwark::consensus::rows
