// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string>

#include "bulwark/actors/core/time.hpp"

/// Configures a call_policy; see docs/policies.md. Each part is off by default.
namespace bulwark {

struct circuit_breaker_options {
  double failure_rate = 0;       ///< The circuit opens when this share of the recent calls has failed.
  duration slow_after{};         ///< Unless this is zero, a call that takes longer is slow.
  double slow_rate = 0.5;        ///< The circuit also opens when this share of the recent calls was slow.
  std::uint32_t window = 20;     ///< The number of calls that count as recent.
  std::uint32_t calls_min = 10;  ///< Fewer calls than this never open the circuit.
  /// The circuit stays open for this long. The time doubles after each failed trial, up to `open_max`.
  duration open_for = std::chrono::seconds{2};
  duration open_max = std::chrono::seconds{30};
  std::uint32_t trial_calls = 3;  ///< The circuit closes if this many trial calls stay below both rates.

  bool operator==(const circuit_breaker_options&) const = default;
};

struct concurrency_limit_options {
  std::uint32_t calls = 0;                      ///< This many calls may be in progress.
  duration wait_max = std::chrono::seconds{1};  ///< A further call waits at most this long.

  bool operator==(const concurrency_limit_options&) const = default;
};

struct rate_limit_options {
  std::uint32_t calls = 0;  ///< This many calls may start in each period `per`.
  duration per = std::chrono::seconds{1};
  std::uint32_t burst = 0;  ///< This many calls may start at once after a pause. The default is `calls`.
  bool per_caller = false;
  duration wait_max{};  ///< A call that comes too early waits at most this long.

  bool operator==(const rate_limit_options&) const = default;
};

struct retry_budget_options {
  double ratio = 0;           ///< Each successful call earns this share of a retry.
  std::uint32_t reserve = 5;  ///< The budget starts with this many retries, and never holds more.

  bool operator==(const retry_budget_options&) const = default;
};

enum class policy_scope : std::uint8_t { node, cluster };

struct policy_options {
  circuit_breaker_options breaker{};
  concurrency_limit_options concurrency{};
  rate_limit_options rate{};
  retry_budget_options retries{};
  /// Unless this is zero, a read-only call that takes longer is started a second time.
  duration hedge_after{};
  std::uint32_t queue_max = 100;            ///< This many calls may wait for the two limits.
  policy_scope scope = policy_scope::node;  ///< This applies to the two limits.

  /// Returns an empty string if the options are valid, and otherwise describes the problem.
  [[nodiscard]] std::string validate() const;
  bool operator==(const policy_options&) const = default;
};

/// Says what a call shows about its dependency.
enum class call_verdict : std::uint8_t { inconclusive, succeeded, failed };

}  // namespace bulwark
