// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace bulwark::consensus {

/// A map that can be read as of one moment while it keeps changing, so that a snapshot stops nothing. Its
/// owner must call before_change() before it inserts, changes or erases an entry. Each reader then keeps the
/// old values that it has not yet reached. It is not thread-safe.
template <class Key, class Value>
class large_map : public std::map<Key, Value> {
  using entries = std::map<Key, Value>;

 public:
  /// Iterates over the entries as they were at begin_read(). A reader may outlive the map.
  class reader {
   public:
    /// Moves past the next key, and calls `use(key, value)` if that existed when reading began. Returns false
    /// at the end.
    template <class Use>
    bool step(Use&& use) {
      if (!next_) next_ = position_ ? source_->upper_bound(*position_) : source_->begin();
      auto& current = *next_;
      const bool has_current = current != source_->end();
      if (!old_values_.empty() && (!has_current || old_values_.begin()->first <= current->first)) {
        const auto old = old_values_.extract(old_values_.begin());
        if (old.mapped()) use(old.key(), *old.mapped());
        if (has_current && current->first == old.key()) ++current;
        position_ = old.key();
        return true;
      }
      if (!has_current) return false;
      use(current->first, current->second);
      position_ = current->first;
      ++current;
      return true;
    }

   private:
    friend class large_map;

    const entries* source_ = nullptr;
    std::shared_ptr<const entries> inherited_;              ///< Holds the entries if the map is gone.
    std::optional<Key> position_;                           ///< The last key that was passed.
    std::optional<typename entries::const_iterator> next_;  ///< The iterator is valid until the map changes.
    std::map<Key, std::optional<Value>> old_values_;
  };

  using entries::entries;
  large_map() = default;
  large_map(const large_map& other) : entries(other) {}
  large_map(large_map&& other) noexcept { take_over(other); }
  large_map& operator=(large_map other) noexcept {
    release_readers();
    take_over(other);
    return *this;
  }
  ~large_map() { release_readers(); }

  [[nodiscard]] std::shared_ptr<reader> begin_read() {
    std::erase_if(readers_, [](const auto& candidate) { return candidate.expired(); });
    auto created = std::make_shared<reader>();
    created->source_ = this;
    readers_.push_back(created);
    return created;
  }

  void before_change(const Key& key) {
    for_each_reader([&](reader& active) {
      if (active.position_ && key <= *active.position_) return;
      const auto [old, is_first_change] = active.old_values_.try_emplace(key);
      if (!is_first_change) return;
      if (const auto found = this->find(key); found != this->end()) old->second = found->second;
    });
  }

 private:
  /// Invalidates the iterator of each live reader, and calls `action` with that reader.
  template <class Action>
  void for_each_reader(Action action) {
    for (const auto& candidate : readers_)
      if (const auto active = candidate.lock()) {
        active->next_.reset();
        action(*active);
      }
  }

  void take_over(large_map& other) {
    this->swap(other);
    readers_.swap(other.readers_);
    for_each_reader([this](reader& active) { active.source_ = this; });
  }

  void release_readers() {
    if (readers_.empty()) return;
    const auto inherited = std::make_shared<entries>();
    inherited->swap(*this);
    for_each_reader([&](reader& active) {
      active.inherited_ = inherited;
      active.source_ = inherited.get();
    });
    readers_.clear();
  }

  std::vector<std::weak_ptr<reader>> readers_;
};

}  // namespace bulwark::consensus
