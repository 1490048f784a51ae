// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/error.hpp>
#include <string>
#include <string_view>

#include "bulwark/actors/core/time.hpp"

/// These marks are part of an error's text, because only the text survives when an error is quoted by
/// another, stored in a journal or passed on by an earlier release. This header is internal and is not
/// installed.
namespace bulwark::detail {

/// Returns `caf::sec::invalid_argument` for a mistake of the application, for which no client is to blame.
[[nodiscard]] caf::error internal_error(const std::string& text);
[[nodiscard]] bool is_internal_error(const caf::error& error);

/// Returns whether the text quotes an internal_error().
[[nodiscard]] bool quotes_internal_error(std::string_view text);

/// Appends that the next attempt must wait for `delay`.
[[nodiscard]] std::string with_retry_delay(const std::string& text, std::chrono::seconds delay);
/// Returns that delay, but at most an hour, or zero unless the text is that of an error of the HTTP client.
[[nodiscard]] duration retry_delay_in(std::string_view text);

}  // namespace bulwark::detail
