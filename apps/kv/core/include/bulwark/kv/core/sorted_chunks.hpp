// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <vector>

namespace bulwark::kv {

/// An ordered set of pointers. It is a list of short sorted arrays, so an element takes little more than
/// its own eight bytes.
///
/// Owner:     the owner of the elements; not thread-safe
/// Invariant: no chunk is empty; no two elements are equal by `Less`
template <class T, class Less>
class sorted_chunks {
 public:
  /// A position in the set. It is valid until the next change.
  struct place {
    std::size_t chunk = 0;
    std::size_t at = 0;
  };

  /// Returns the position of the first element for which `is_before` is false.
  template <class Predicate>
  [[nodiscard]] place seek(Predicate is_before) const {
    const auto chunk = std::ranges::partition_point(
        chunks_, [&](const auto& elements) { return is_before(*elements.back()); });
    if (chunk == chunks_.end()) return {chunks_.size(), 0};
    const auto at =
        std::ranges::partition_point(*chunk, [&](const T* element) { return is_before(*element); });
    return {static_cast<std::size_t>(chunk - chunks_.begin()), static_cast<std::size_t>(at - chunk->begin())};
  }

  /// Returns null for the end position.
  [[nodiscard]] T* at(place where) const {
    return where.chunk < chunks_.size() ? chunks_[where.chunk][where.at] : nullptr;
  }
  [[nodiscard]] place after(place where) const {
    return where.at + 1 < chunks_[where.chunk].size() ? place{where.chunk, where.at + 1}
                                                      : place{where.chunk + 1, 0};
  }
  /// Returns null if the set is empty.
  [[nodiscard]] T* last() const { return chunks_.empty() ? nullptr : chunks_.back().back(); }
  [[nodiscard]] std::size_t size() const { return size_; }

  /// Returns the number of elements before the position.
  [[nodiscard]] std::size_t rank(place where) const {
    for (std::size_t chunk = 0; chunk < where.chunk; ++chunk) where.at += chunks_[chunk].size();
    return where.at;
  }

  void insert(T* element) {
    ++size_;
    if (chunks_.empty() || Less{}(*last(), *element)) {
      if (chunks_.empty() || chunks_.back().size() >= chunk_max) chunks_.emplace_back();
      return chunks_.back().push_back(element);
    }
    auto where = place_of(*element);
    if (auto& full = chunks_[where.chunk]; full.size() >= chunk_max) {
      std::vector<T*> upper(full.begin() + half, full.end());
      full.resize(half);
      chunks_.insert(nth(chunks_, where.chunk + 1), std::move(upper));
      if (where.at > half) where = {where.chunk + 1, where.at - half};
    }
    chunks_[where.chunk].insert(nth(chunks_[where.chunk], where.at), element);
  }

  /// @pre The element is in the set, and its sort key has not changed since it was inserted.
  void erase(const T* element) {
    --size_;
    const auto where = at({}) == element ? place{} : place_of(*element);
    auto& chunk = chunks_[where.chunk];
    chunk.erase(nth(chunk, where.at));
    if (chunk.empty())
      chunks_.erase(nth(chunks_, where.chunk));
    else if (4 * chunk.size() < chunk.capacity())
      chunk.shrink_to_fit();
  }

 private:
  static constexpr std::size_t chunk_max = 256;
  static constexpr std::size_t half = chunk_max / 2;

  static auto nth(auto& items, std::size_t at) {
    return std::next(items.begin(), static_cast<std::ptrdiff_t>(at));
  }
  [[nodiscard]] place place_of(const T& element) const {
    return seek([&](const T& other) { return Less{}(other, element); });
  }

  std::vector<std::vector<T*>> chunks_;
  std::size_t size_ = 0;
};

}  // namespace bulwark::kv
