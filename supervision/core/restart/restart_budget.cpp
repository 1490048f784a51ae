// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/supervision/core/restart_budget.hpp"

#include <algorithm>

namespace bulwark {

[[gnu::hot]] bool restart_budget::charge(instant now) {
  if (intensity_ == supervisor_flags::unlimited) return true;
  if (intensity_ == 0) return false;
  if (stamps_.size() < intensity_) {
    stamps_.push_back(now);
    return true;
  }
  if (now - stamps_[oldest_] <= period_) return false;
  stamps_[oldest_] = now;
  oldest_ = (oldest_ + 1) % stamps_.size();
  return true;
}

void restart_budget::change(std::uint32_t intensity, duration period) {
  period_ = period;
  if (intensity == intensity_) return;
  intensity_ = intensity;
  std::rotate(stamps_.begin(), stamps_.begin() + static_cast<std::ptrdiff_t>(oldest_), stamps_.end());
  oldest_ = 0;
  if (stamps_.size() > intensity)
    stamps_.erase(stamps_.begin(), stamps_.end() - static_cast<std::ptrdiff_t>(intensity));
}

}  // namespace bulwark
