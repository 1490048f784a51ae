// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

#include "bulwark/actors/core/stable_hash.hpp"

namespace bulwark::consensus::keys {

/// Knows how far a replica must have come for a host to read a row from it. A replica that lags can thus
/// serve all rows but the most recently written ones. The memory is constant, and a collision only asks for
/// more.
class row_revisions {
 public:
  void note_write(std::string_view row, std::uint64_t revision) {
    const auto hash = stable_hash_of(row);
    auto& known = buckets_[hash % buckets_.size()];
    if (std::exchange(known.last_hash, hash) != hash) known.of_others = known.of_last;
    known.of_last = std::max(known.of_last, revision);
  }
  /// Any row may have changed up to this revision.
  void raise_floor(std::uint64_t revision) { floor_ = std::max(floor_, revision); }
  /// A reminder was saved that the next search for timers must find.
  void note_timer(std::uint64_t revision) { of_timers_ = std::max(of_timers_, revision); }

  [[nodiscard]] std::uint64_t needed_for(std::string_view row) const {
    const auto hash = stable_hash_of(row);
    const auto& known = buckets_[hash % buckets_.size()];
    return std::max(floor_, known.last_hash == hash ? known.of_last : known.of_others);
  }
  [[nodiscard]] std::uint64_t needed_for_timers() const { return std::max(floor_, of_timers_); }

 private:
  struct bucket {
    std::uint64_t last_hash = 0, of_last = 0, of_others = 0;
  };

  std::array<bucket, 1021> buckets_{};
  std::uint64_t floor_ = 1, of_timers_ = 0;
};

}  // namespace bulwark::consensus::keys
