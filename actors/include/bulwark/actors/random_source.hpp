// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <limits>

namespace bulwark {

/// Generates random numbers that come from std::random_device in production, and from the seed in a test
/// cluster. It has no state and is thread-safe.
///
///     random_source random;
///     const int dice = std::uniform_int_distribution{1, 6}(random);
struct random_source {
  using result_type = std::uint64_t;

  static constexpr result_type min() { return 0; }
  static constexpr result_type max() { return std::numeric_limits<result_type>::max(); }
  result_type operator()() const;
};

}  // namespace bulwark
