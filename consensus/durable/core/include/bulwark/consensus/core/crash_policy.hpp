// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>

namespace bulwark::consensus {

enum class attempt_failure : std::uint8_t {
  not_handled,  ///< Nothing is known about the application's code, so the count of crashes stays.
  handled,      ///< That code has failed without a crash.
  node_lost,    ///< A node died while it had the work.
  postponed,    ///< A policy has rejected a workflow's step, so the attempt does not count.
};

}  // namespace bulwark::consensus

/// Finds the job, reminder, outbox message or workflow operation that crashes its process. Whatever ran on a
/// node that was lost gets one crash counted. The first has no effect, since nodes are lost for many reasons.
/// After the second, the work is a suspect: it is delayed, and a process runs only one suspect at a time. An
/// attempt that ends without a crash clears the count.
namespace bulwark::consensus::crash_policy {

inline constexpr std::uint8_t suspect_after = 2;
inline constexpr std::uint8_t dead_letter_after = 5;

[[nodiscard]] constexpr bool is_suspect(std::uint8_t crashes) { return crashes >= suspect_after; }

/// @pre crashes <= dead_letter_after
[[nodiscard]] constexpr std::int64_t delay_ms(std::uint8_t crashes) {
  return is_suspect(crashes) ? std::int64_t{500} << crashes : 0;
}

}  // namespace bulwark::consensus::crash_policy
