// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstdint>
#include <stdexcept>
#include <string>

#include "bulwark/actors/core/time.hpp"

namespace bulwark {

/// These are raw literal operators, so that an application's ordinary operators of the same names take
/// precedence.
inline namespace size_literals {
constexpr std::uint64_t operator""_MiB(const char* digits) {
  std::uint64_t count = 0;
  for (; *digits != '\0'; ++digits) {
    if (*digits == '\'') continue;
    if (*digits < '0' || *digits > '9') throw std::invalid_argument{"a size must be a whole decimal number"};
    count = 10 * count + static_cast<std::uint64_t>(*digits - '0');
  }
  return count << 20;
}
constexpr std::uint64_t operator""_GiB(const char* digits) { return operator""_MiB(digits) << 10; }
}  // namespace size_literals

/// The limits of a supervised process, which is killed if it exceeds one; see docs/isolation.md.
struct process_options {
  std::uint64_t memory_max = 0;  ///< The limit of its private resident memory, or 0 for none.
  duration time_limit = std::chrono::seconds{30};  ///< The limit for one run of a handler.
  duration start_timeout = std::chrono::minutes{1};

  /// Returns an empty string if the options are valid, and otherwise describes the problem.
  [[nodiscard]] std::string validate() const;
};

/// Configures the processes that serve one service on each node. See also process_options.
struct process_pool_options {
  std::uint32_t processes = 1;
  std::uint64_t memory_max = 0;
  duration time_limit = std::chrono::seconds{30};
  duration start_timeout = std::chrono::minutes{1};
  /// A process gets this many requests at a time. All that it has begun fail if it crashes.
  std::uint32_t requests_per_process = 1;
  std::uint32_t queue_max = 1000;  ///< This many requests may wait for a process.
};

/// A child whose process dies fails as if its handler had thrown this exception. The text is the crash
/// report.
struct process_crashed : std::runtime_error {
  using std::runtime_error::runtime_error;
};

}  // namespace bulwark
