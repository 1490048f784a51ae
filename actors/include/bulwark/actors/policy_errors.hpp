// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/error.hpp>
#include <optional>
#include <string>

#include "bulwark/actors/core/call_limiter.hpp"

/// Like those of error_marks.hpp, these errors say everything in their text, so that earlier releases can
/// pass them on. This header is internal and is not installed.
namespace bulwark::detail {

struct policy_rejection {
  std::string policy;
  call_rejection cause = call_rejection::none;
  duration retry_after{};
};

/// Returns `service_error::overloaded`.
[[nodiscard]] caf::error rejection_error(const policy_rejection& rejection);
/// Returns nothing for any other error, including one that quotes a rejection.
[[nodiscard]] std::optional<policy_rejection> rejection_in(const caf::error& error);

/// Marks an error so that no later::retry() repeats its call. The code of the error stays the same.
[[nodiscard]] caf::error without_retries(const caf::error& error);
/// Returns the error_text() that the error had before it was marked.
[[nodiscard]] std::string text_without_mark(const caf::error& error);
/// Returns whether the error has that mark or comes from an open circuit, or quotes such an error.
[[nodiscard]] bool forbids_retries(const caf::error& error);

}  // namespace bulwark::detail
