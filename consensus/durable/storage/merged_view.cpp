// SPDX-License-Identifier: BSD-3-Clause
#include "merged_view.hpp"

#include <utility>

namespace bulwark::consensus::rows {

namespace {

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

  std::unique_ptr<row_cursor> scan(row_range range) const override;

  [[nodiscard]] row_lookup look_up(std::string_view name) const {
    row_lookup lookup;
    for (const auto& [set, reader] : layers_) {
      const std::lock_guard guard{set->mutex};
      set->changes.look_up(name, *reader, lookup);
      if (!lookup.needs_older()) break;
    }
    return lookup;
  }

  /// Returns `to` if no name in between has changed.
  [[nodiscard]] std::string first_changed(std::string_view from, std::string to) const {
    for (const auto& [set, reader] : layers_) {
      const std::lock_guard guard{set->mutex};
      if (const auto* name = set->changes.first_name(from); name && *name < to) to = *name;
    }
    return to;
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
  merged_cursor(const merged_view& view, std::unique_ptr<row_cursor> stored, const row_range& range)
      : view_{view},
        stored_{std::move(stored)},
        end_{range.to},
        next_changed_{view.first_changed(range.from, end_)} {}

  bool next() override {
    for (changed_value_.reset(); !changed_value_;) {
      if (is_stored_used_) has_stored_ = stored_->next();
      is_stored_used_ = has_stored_ && stored_->name() <= next_changed_;
      if (is_stored_used_ && stored_->name() != next_changed_) return true;
      if (next_changed_ == end_) return false;
      changed_name_ = std::exchange(next_changed_, view_.first_changed(next_changed_ + '\0', end_));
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
  const std::string end_;
  std::string next_changed_, changed_name_;
  std::optional<std::string> changed_value_;  ///< Without this, the current row is that of `stored_`.
  bool has_stored_ = false, is_stored_used_ = true;
};

std::unique_ptr<row_cursor> merged_view::scan(row_range range) const {
  return std::make_unique<merged_cursor>(*this, stored_->scan(range), range);
}

}  // namespace

std::shared_ptr<const row_view> make_merged_view(const std::vector<std::shared_ptr<shared_changes>>& sets,
                                                 std::shared_ptr<const row_view> stored) {
  return std::make_shared<merged_view>(sets, std::move(stored));
}

}  // namespace bulwark::consensus::rows
