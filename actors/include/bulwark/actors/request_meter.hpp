// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <atomic>
#include <string>
#include <vector>

#include "bulwark/actors/core/time.hpp"

namespace bulwark::request_tracing {

/// Counts the requests of one route, service or job kind. It is thread-safe and lives as long as its process.
struct request_meter {
  static constexpr std::array bounds_seconds{0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1,
                                             0.25,  0.5,    1.0,   2.5,  5.0,   10.0, 60.0};

  /// `kind` is "http", "service" or "job". Beyond 512 meters of a kind, further names share the meter
  /// "other".
  [[nodiscard]] static request_meter& of(const std::string& kind, const std::string& name);
  [[nodiscard]] static std::vector<const request_meter*> all();

  void observe(duration length, bool is_refused, bool has_failed);

  std::string kind, name;
  std::array<std::atomic<std::uint64_t>, bounds_seconds.size() + 1> counts{};
  std::atomic<std::uint64_t> succeeded{0}, refused{0}, failed{0}, total_microseconds{0};
};

}  // namespace bulwark::request_tracing
