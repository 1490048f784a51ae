// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "bulwark/consensus/core/messages.hpp"

namespace bulwark::consensus {

/// Remembers which forwarded writes the leaderships of this life have taken, so that one that the network
/// doubled is never proposed twice, and one that comes late is known not to have been.
///
/// Bounds: the last `window` request numbers of the present life of each node, and of a few before it; an
/// older number counts as seen.
class seen_requests {
 public:
  explicit seen_requests(std::size_t window) : window_{window} {}

  void begin(ballot under) {
    if (first_ == ballot{}) first_ = under;
    latest_ = under;
  }
  /// Whether it knows all that was taken under that ballot: not so if an earlier life has led by it.
  [[nodiscard]] bool covers(ballot under) const {
    return under.node == latest_.node && first_ <= under && under <= latest_;
  }

  [[nodiscard]] bool contains(const command& what) const;
  /// @pre !contains(what)
  void insert(const command& what);
  /// It was given back, and may come to a later leadership.
  void erase(const command& what);

 private:
  static constexpr std::size_t lives_max = 256;

  struct life {
    node_id origin;
    std::uint64_t incarnation;
    std::uint64_t highest;
    std::vector<bool> bits;  ///< a ring, by request number
  };

  /// The number of lives if it is of none.
  [[nodiscard]] std::size_t index_of(const command& what) const;
  void forget_one();

  std::size_t window_;
  ballot first_, latest_;
  std::deque<life> lives_;  ///< oldest first
};

}  // namespace bulwark::consensus
