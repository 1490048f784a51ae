// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "bulwark/actors/core/time.hpp"

namespace bulwark {

/// Decides which failures of a retried operation are logged: the first failure, each new reason, and
/// repetitions at growing intervals. It also decides whether the recovery is logged.
///
/// Owner:  anyone; not thread-safe
/// Time:   the caller passes `now`
/// Bounds: it distinguishes `reasons_max` reasons per outage; further reasons wait until a line is due
class outage_log {
 public:
  static constexpr duration pause_min = std::chrono::minutes{1};
  static constexpr duration pause_max = std::chrono::hours{1};
  static constexpr std::size_t reasons_max = 8;

  /// Records a failure. Returns the duration of the outage so far if the failure should be logged now.
  [[nodiscard]] std::optional<duration> failed(const std::string& reason, instant now) {
    if (!since_) since_ = now;
    const bool is_new =
        reasons_.size() < reasons_max && std::ranges::find(reasons_, reason) == reasons_.end();
    if (!is_new && now < due_) return std::nullopt;
    if (is_new) reasons_.push_back(reason);
    if (now >= due_) {
      pause_ = std::clamp(4 * pause_, pause_min, pause_max);
      due_ = now + pause_;
    }
    return now - *since_;
  }

  /// Records a success. Returns the duration of the outage, if there was one.
  std::optional<duration> worked(instant now) {
    const auto since = std::exchange(since_, std::nullopt);
    reasons_.clear();
    pause_ = {};
    due_ = {};
    return since ? std::optional{now - *since} : std::nullopt;
  }

 private:
  std::optional<instant> since_;      ///< The time of the first failure after a success.
  std::vector<std::string> reasons_;  ///< These reasons have been logged.
  duration pause_{};
  instant due_{};  ///< A known reason is logged again from this time on.
};

}  // namespace bulwark
