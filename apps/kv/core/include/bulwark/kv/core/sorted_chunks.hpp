// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <vector>

namespace bulwark::kv {

/// Pointers in order, at little more than their own eight bytes each: a list of short sorted arrays.
///
/// Owner:     whoever owns what they point to; not thread-safe
/// Invariant: no chunk is empty; no two elements are equal by `Less`
template <class T, class Less>
class sorted_chunks {
 public:
  /// Valid until the next change.
  struct place {
    std::size_t chunk = 0;
    std::size_t at = 0;
  };

  /// Of the first element for which `is_before` is false.
  template <class Predicate>
  [[nodiscard]] place seek(Predicate is_before) const {
    const auto chunk =
        std::ranges::partition_point(chunks_, [&](const auto& one) { return is_before(*one.back()); });
    if (chunk == chunks_.end()) return {chunks_.size(), 0};
    const auto at = std::ranges::partition_point(*chunk, [&](const T* one) { return is_before(*one); });
    return {static_cast<std::size_t>(chunk - chunks_.begin()), static_cast<std::size_t>(at - chunk->begin())};
  }

  /// Null at the end.
  [[nodiscard]] T* at(place where) const {
    return where.chunk < chunks_.size() ? chunks_[where.chunk][where.at] : nullptr;
  }
  [[nodiscard]] place after(place where) const {
    return where.at + 1 < chunks_[where.chunk].size() ? place{where.chunk, where.at + 1}
                                                      : place{where.chunk + 1, 0};
  }
  /// Null if there is none.
  [[nodiscard]] T* last() const { return chunks_.empty() ? nullptr : chunks_.back().back(); }
  [[nodiscard]] std::size_t size() const { return size_; }

  /// How many stand before it.
  [[nodiscard]] std::size_t rank(place where) const {
    for (std::size_t chunk = 0; chunk < where.chunk; ++chunk) where.at += chunks_[chunk].size();
    return where.at;
  }

  void insert(T* one) {
    ++size_;
    if (chunks_.empty() || Less{}(*last(), *one)) {
      if (chunks_.empty() || chunks_.back().size() >= chunk_max) chunks_.emplace_back();
      return chunks_.back().push_back(one);
    }
    auto where = place_of(*one);
    if (auto& full = chunks_[where.chunk]; full.size() >= chunk_max) {
      std::vector<T*> upper(full.begin() + half, full.end());
      full.resize(half);
      chunks_.insert(nth(chunks_, where.chunk + 1), std::move(upper));
      if (where.at > half) where = {where.chunk + 1, where.at - half};
    }
    chunks_[where.chunk].insert(nth(chunks_[where.chunk], where.at), one);
  }

  /// @pre it is there, and as it was when it came
  void erase(const T* one) {
    --size_;
    const auto where = at({}) == one ? place{} : place_of(*one);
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

  static auto nth(auto& of, std::size_t at) { return std::next(of.begin(), static_cast<std::ptrdiff_t>(at)); }
  [[nodiscard]] place place_of(const T& one) const {
    return seek([&](const T& other) { return Less{}(other, one); });
  }

  std::vector<std::vector<T*>> chunks_;
  std::size_t size_ = 0;
};

}  // namespace bulwark::kv
