// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>
#include <string>

#include "bulwark/actors/compat.hpp"

namespace bulwark {

/// Returns an error with the outcome `refused`, which an HTTP frontend sends with this status and reason. Any
/// handler may return it, on any node. Throws std::invalid_argument unless the status is 400 to 499.
///
///     return refuse(404, "no such order");
[[nodiscard]] caf::error refuse(unsigned status, const std::string& reason);

namespace detail {

enum class http_error : std::uint8_t {
  none = 0,
  refused = 1,        ///< The context is the status and the reason, as in "404 no such order".
  call_rejected = 2,  ///< An outgoing call cannot succeed unchanged.
};
[[nodiscard]] std::string to_string(http_error error);

/// Returns the arguments of refuse(), or nothing for any other error.
[[nodiscard]] std::optional<std::pair<unsigned, std::string>> refusal_in(const caf::error& error);

}  // namespace detail

}  // namespace bulwark

BULWARK_ERROR_CODES(bulwark::detail::http_error, "http")

CAF_BEGIN_TYPE_ID_BLOCK(bulwark_http_errors, caf::first_custom_type_id + 117)
CAF_ADD_TYPE_ID(bulwark_http_errors, (bulwark::detail::http_error))
CAF_END_TYPE_ID_BLOCK(bulwark_http_errors)
BULWARK_DECLARE_BLOCK(bulwark_http_errors)
