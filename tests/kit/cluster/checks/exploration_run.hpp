// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

namespace bulwark::testkit::detail {

using fault_ids = std::set<std::uint32_t>;

/// Connects one run of a scenario to the test clusters that it creates.
struct exploration_run {
  static inline constinit thread_local exploration_run* current = nullptr;

  std::uint64_t seed = 0;
  std::optional<fault_ids> allowed_faults{};  ///< Without a value, all are allowed.

  fault_ids injected_faults{};
  std::size_t clusters = 0;
  std::uint64_t trace_hash = 0;
  std::string timeline{};
  std::string log{};
  std::string failures{};
  std::string first_failure_location{};

  [[nodiscard]] bool allows(std::uint32_t fault) const {
    return !allowed_faults || allowed_faults->contains(fault);
  }
};

}  // namespace bulwark::testkit::detail
