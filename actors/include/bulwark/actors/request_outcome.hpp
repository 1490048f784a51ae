// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>

#include "bulwark/actors/compat.hpp"

namespace bulwark {

/// Classifies what an error implies about the request that it answers.
enum class request_outcome : std::uint8_t {
  not_done,  ///< The request was not executed. A retry is safe and may succeed.
  unknown,   ///< The request may have been executed, fully or partly, or may still be executed.
  refused,   ///< The request was rejected. A retry gives the same result.
};

/// An application's errors count as `refused` unless it has called tell_outcomes(). This is thread-safe.
[[nodiscard]] request_outcome outcome_of(const caf::error& error);

/// Registers the outcomes of the codes of an error category that a library or application defines.
void tell_outcomes(error_category category, request_outcome (*classify)(std::uint8_t code));

[[nodiscard]] const char* to_string(request_outcome outcome) noexcept;

}  // namespace bulwark
