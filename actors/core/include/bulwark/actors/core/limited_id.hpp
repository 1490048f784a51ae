// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <bit>
#include <chrono>
#include <cstdint>
#include <optional>

#include "bulwark/actors/core/time.hpp"

/// Encodes the remaining timeout of a request to another node in the request id. It uses bits that the
/// numbers of a pending_table leave free unless the table has more than 32 768 entries. A node that does not
/// know this encoding sees an ordinary id.
namespace bulwark::limited_id {

inline constexpr std::uint64_t marks = std::uint64_t{1} << 59 | std::uint64_t{1} << 23;
inline constexpr std::uint64_t all_bits = marks | std::uint64_t{0x7} << 56 | std::uint64_t{0xff} << 15;

/// Adds the timeout to `number`, in milliseconds rounded up to 7 significant bits. Returns `number` unchanged
/// if the timeout does not fit.
[[nodiscard]] constexpr std::uint64_t with_limit(std::uint64_t number, duration limit) noexcept {
  const auto ms = static_cast<std::uint64_t>(
      std::chrono::ceil<std::chrono::milliseconds>(std::max(limit, duration{1})).count() - 1);
  const auto shift = static_cast<std::uint64_t>(std::bit_width(ms >> 7));
  if ((number & all_bits) != 0 || shift > 30) return number;
  const auto code = (shift << 6) + (ms >> shift);
  return number | marks | code >> 8 << 56 | (code & 0xff) << 15;
}

[[nodiscard]] constexpr std::optional<duration> limit_in(std::uint64_t id) noexcept {
  if ((id & marks) != marks) return std::nullopt;
  const auto code = (id >> 56 & 0x7) << 8 | (id >> 15 & 0xff);
  const auto shift = std::max<std::uint64_t>(code >> 6, 1) - 1;
  return std::chrono::milliseconds{static_cast<std::int64_t>((code - (shift << 6) + 1) << shift)};
}

[[nodiscard]] constexpr std::uint64_t number_in(std::uint64_t id) noexcept {
  return (id & marks) == marks ? id & ~all_bits : id;
}

}  // namespace bulwark::limited_id
