// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>

#include "bulwark/actors/compat.hpp"

namespace bulwark {

/// What an error says of the request that it answers.
enum class request_outcome : std::uint8_t {
  not_done,  ///< nothing happened, for now: asking again is safe, and may help
  unknown,   ///< it may have been done, as a whole or in part, or may be yet
  refused,   ///< it was looked at and turned down: asking again gives the same
};

/// Errors of an application are `refused`, unless it has said otherwise. Thread-safe.
[[nodiscard]] request_outcome outcome_of(const caf::error& why);

/// Says what the codes of a category mean; for libraries and applications with errors of their own.
void tell_outcomes(error_category category, request_outcome (*of_code)(std::uint8_t code));

[[nodiscard]] const char* to_string(request_outcome what) noexcept;

}  // namespace bulwark
