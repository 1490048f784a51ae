// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "execution.hpp"

namespace bulwark::kv {

/// How a command says when a key ends: EX, PX, EXAT or PXAT.
struct time_unit {
  std::int64_t ms = 1;
  bool is_since_1970 = false;

  friend bool operator==(const time_unit&, const time_unit&) = default;
};

[[nodiscard]] std::optional<time_unit> time_unit_named(std::string_view word);

/// By the log's time; it may have passed. None, and an error in the reply, if `amount` is no time for that
/// command.
[[nodiscard]] std::optional<std::int64_t> read_deadline(const execution& run, std::string_view amount,
                                                        time_unit unit, bool must_be_positive,
                                                        std::string_view command, reply_builder& reply);

/// Erases the key if that has come. @pre it is there
void end_at(execution& run, std::string_view key, std::int64_t deadline);

}  // namespace bulwark::kv
