// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "bulwark/consensus/log_store.hpp"

namespace bulwark::consensus::rows {

/// Tells the replicas of a node how much of their logs a continuous backup still needs. It is thread-safe.
class archive_positions {
 public:
  /// Maps the names of groups to the last slots that the archive has. It needs the whole log of any other.
  using slots = std::map<std::string, slot>;

  /// The replicas of a node share this.
  static constexpr std::uint64_t held_bytes_max = std::uint64_t{1} << 30;

  /// Without a value, backups are off.
  void set(std::optional<slots> archived) {
    const std::lock_guard guard{mutex_};
    archived_ = std::move(archived);
  }

  [[nodiscard]] archive_hold hold_of(const std::string& group, std::size_t replicas) const {
    const std::lock_guard guard{mutex_};
    if (!archived_) return {};
    return {archived_->contains(group) ? archived_->at(group) : slot::none, held_bytes_max / replicas};
  }

 private:
  mutable std::mutex mutex_;
  std::optional<slots> archived_;
};

}  // namespace bulwark::consensus::rows
