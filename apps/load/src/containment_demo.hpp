// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

namespace bulwark::load {

/// Says what a segmentation fault in an isolated worker and the outage of a dependency have cost.
struct containment_report {
  int requests = 0;  ///< Each of the two scenes makes this many requests.
  int failed_by_crash = 0;
  std::string crash{};
  int calls_without_policy = 0;
  int calls_with_policy = 0;

  [[nodiscard]] bool ok() const { return failed_by_crash == 1 && calls_with_policy * 10 <= requests * 12; }
};

/// Runs both scenes under a supervisor in this process.
[[nodiscard]] containment_report show_containment();

}  // namespace bulwark::load
