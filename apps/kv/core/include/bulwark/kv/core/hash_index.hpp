// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "bulwark/kv/core/prefetch.hpp"

namespace bulwark::kv {

/// Finds places by their hash: an open-addressed table with linear probing. A look-up mostly touches one line
/// of memory, where std::unordered_map touches three, one after the other.
///
/// Owner:     whoever owns what the places lead to; not thread-safe
/// Invariant: no slot is free between the home of a hash and its slot
template <class Place>
class hash_index {
 public:
  /// The place with this hash for which `is_it(place)` is true; nullptr if there is none. Valid until the
  /// next change.
  template <class Predicate>
  [[nodiscard]] const Place* find(std::uint64_t hash, Predicate is_it) const {
    const auto at = seek(hash, is_it);
    return at == nowhere ? nullptr : &slots_[at].place;
  }

  /// Begins to bring the slot of this hash into the processor's cache.
  void prefetch(std::uint64_t hash) const {
    if (!slots_.empty()) prefetch_line(&slots_[home_of(hash)]);
  }

  /// @pre it is not there
  void insert(std::uint64_t hash, Place place) {
    if (4 * (size_ + 1) > 3 * slots_.size()) resize(std::max(2 * slots_.size(), slots_min));
    put({hash | used, std::move(place)});
    ++size_;
  }

  /// @pre it is there
  template <class Predicate>
  void erase(std::uint64_t hash, Predicate is_it) {
    auto free = seek(hash, is_it);
    // Whoever had to pass the free slot moves there, or no search would find it any more.
    for (auto at = after(free); slots_[at].hash != 0; at = after(at)) {
      if (distance(home_of(slots_[at].hash), at) < distance(free, at)) continue;
      slots_[free] = std::move(slots_[at]);
      free = at;
    }
    slots_[free] = {};
    --size_;
    if (16 * size_ < slots_.size() && slots_.size() > slots_min) resize(slots_.size() / 2);
  }

  /// A power of two, or 0. The lowest bits of a hash say which is its home.
  [[nodiscard]] std::size_t homes() const { return slots_.size(); }

  /// Calls `what(hash, place)` for all whose home that is. The highest bit of the hash is set.
  template <class What>
  void for_each_at(std::size_t home, What what) const {
    for (auto at = home; slots_[at].hash != 0; at = after(at))
      if (home_of(slots_[at].hash) == home) what(slots_[at].hash, slots_[at].place);
  }

 private:
  static constexpr std::uint64_t used = std::uint64_t{1} << 63;
  static constexpr std::size_t nowhere = -1;
  static constexpr std::size_t slots_min = 16;

  struct slot {
    std::uint64_t hash = 0;  ///< 0: free
    Place place{};
  };

  template <class Predicate>
  [[nodiscard]] std::size_t seek(std::uint64_t hash, Predicate is_it) const {
    if (slots_.empty()) return nowhere;
    for (auto at = home_of(hash); slots_[at].hash != 0; at = after(at))
      if (slots_[at].hash == (hash | used) && is_it(slots_[at].place)) return at;
    return nowhere;
  }

  [[nodiscard]] std::size_t home_of(std::uint64_t hash) const { return hash & (slots_.size() - 1); }
  [[nodiscard]] std::size_t after(std::size_t at) const { return (at + 1) & (slots_.size() - 1); }
  [[nodiscard]] std::size_t distance(std::size_t from, std::size_t to) const {
    return (to - from) & (slots_.size() - 1);
  }

  void put(slot what) {
    auto at = home_of(what.hash);
    while (slots_[at].hash != 0) at = after(at);
    slots_[at] = std::move(what);
  }

  void resize(std::size_t slots) {
    auto old = std::exchange(slots_, std::vector<slot>(slots));
    for (auto& one : old)
      if (one.hash != 0) put(std::move(one));
  }

  std::vector<slot> slots_;  ///< a power of two, or none
  std::size_t size_ = 0;
};

}  // namespace bulwark::kv
