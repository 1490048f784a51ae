// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <iterator>
#include <memory>
#include <optional>
#include <string_view>

#include "packed_bytes.hpp"

namespace bulwark::kv {

/// The positions from `begin` up to, but not including, `end`.
struct rank_range {
  std::size_t begin = 0;
  std::size_t end = 0;

  [[nodiscard]] std::size_t size() const { return end > begin ? end - begin : 0; }
  /// Returns the first or the last `count` positions, or all if there are fewer.
  [[nodiscard]] rank_range take(std::size_t count, bool from_end = false) const {
    count = std::min(count, size());
    if (from_end) return {end - count, end};
    return {begin, begin + count};
  }
  /// Returns the positions that take() leaves.
  [[nodiscard]] rank_range skip(std::size_t count, bool from_end = false) const {
    return take(size() - std::min(count, size()), !from_end);
  }
};

struct sequence_node;
class sequence_slice;

/// A sequence of byte strings with access by position in logarithmic time. It is a B-tree whose leaves are
/// packed blocks.
///
/// Copies share their nodes, and a change copies only the shared nodes on its path. A snapshot therefore
/// keeps a sequence of any size in constant time. No result depends on the shape of the tree. Views are valid
/// until the next change, and must not be passed to it. The class is not thread-safe.
class element_sequence {
 public:
  [[nodiscard]] std::size_t size() const;
  [[nodiscard]] bool empty() const { return root_ == nullptr; }
  /// Returns the total length of the elements.
  [[nodiscard]] std::size_t bytes() const;
  [[nodiscard]] rank_range ranks() const { return {0, size()}; }

  /// Returns an empty view beyond the end.
  [[nodiscard]] std::string_view at(std::size_t rank) const;
  [[nodiscard]] sequence_slice slice(rank_range range, bool is_reversed = false) const;
  [[nodiscard]] sequence_slice all() const;

  /// @pre rank <= size()
  void insert(std::size_t rank, std::string_view element);
  void push_back(std::string_view element) { insert(size(), element); }
  /// @pre rank < size()
  void replace(std::size_t rank, std::string_view element);
  /// Positions beyond the end are ignored.
  void erase(rank_range range);
  void erase_at(std::size_t rank) { erase({rank, rank + 1}); }

  // The remaining functions require elements that are sorted by their bytes.

  /// Returns the number of elements that are less than `bound`.
  [[nodiscard]] std::size_t lower_bound(std::string_view bound) const;
  [[nodiscard]] rank_range with_prefix(std::string_view prefix) const;

  // These use the sequence as a map whose elements are a key followed by a value. No key may be a prefix of
  // another.

  [[nodiscard]] std::optional<std::string_view> find(std::string_view key) const;
  /// Returns whether the key is new.
  bool put(std::string_view key, std::string_view value);
  bool remove(std::string_view key);

 private:
  friend class sequence_slice;
  /// Returns the packed elements from `rank` to the end of its leaf.
  [[nodiscard]] std::string_view block_from(std::size_t rank) const;

  std::shared_ptr<sequence_node> root_;
};

/// The elements of a range, for a `for` loop. It is its own iterator.
class sequence_slice {
 public:
  sequence_slice(const element_sequence& elements, rank_range range, bool is_reversed)
      : elements_{&elements}, range_{range}, is_reversed_{is_reversed} {
    load();
  }

  [[nodiscard]] sequence_slice begin() const { return *this; }
  [[nodiscard]] static std::default_sentinel_t end() { return {}; }
  bool operator==(std::default_sentinel_t) const { return range_.size() == 0; }
  std::string_view operator*() const { return current_; }
  void operator++() {
    range_ = range_.skip(1, is_reversed_);
    load();
  }

 private:
  void load() {
    if (range_.size() == 0) return;
    if (is_reversed_)
      block_ = elements_->block_from(range_.end - 1);
    else if (block_.empty())
      block_ = elements_->block_from(range_.begin);
    current_ = take_packed(block_);
  }

  const element_sequence* elements_;
  rank_range range_;
  bool is_reversed_;
  std::string_view block_, current_;
};

inline sequence_slice element_sequence::slice(rank_range range, bool is_reversed) const {
  return {*this, range, is_reversed};
}

inline sequence_slice element_sequence::all() const { return slice(ranks()); }

}  // namespace bulwark::kv
