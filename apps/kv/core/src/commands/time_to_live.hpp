// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "execution.hpp"

namespace bulwark::kv {

/// The unit in which a command gives an expiry: EX, PX, EXAT or PXAT.
struct time_unit {
  std::int64_t ms = 1;
  bool is_since_1970 = false;

  friend bool operator==(const time_unit&, const time_unit&) = default;
};

[[nodiscard]] std::optional<time_unit> time_unit_named(std::string_view word);

/// Returns the deadline in log time, which may be in the past. If `amount` is invalid for the command, writes
/// an error and returns nullopt.
[[nodiscard]] std::optional<std::int64_t> read_deadline(const execution& run, std::string_view amount,
                                                        time_unit unit, bool must_be_positive,
                                                        std::string_view command, reply_builder& reply);

/// Sets the deadline of the key, or erases the key if the deadline has been reached.
/// @pre The key exists.
void expire_at(execution& run, std::string_view key, std::int64_t deadline);

/// @pre The key exists.
void remove_deadline(execution& run, std::string_view key);

}  // namespace bulwark::kv
