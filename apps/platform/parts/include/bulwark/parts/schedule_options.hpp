// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstdint>

#include "bulwark/actors/core/time.hpp"

namespace bulwark {

/// Says what happens to the times that have passed while a schedule could not fire.
enum class missed_runs : std::uint8_t { skip, run_latest, run_all };

/// Says what happens to a time at which the previous run has not finished.
enum class overlapping_runs : std::uint8_t { skip, wait, allow };

struct schedule_options {
  missed_runs missed = missed_runs::run_latest;
  overlapping_runs overlap = overlapping_runs::skip;
  duration grace = std::chrono::minutes{1};  ///< A time counts as missed once it is older than this.
};

}  // namespace bulwark
