// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/parts/http_routes.hpp"

/// Answers a request for a static file by the rules of RFC 9110.
namespace bulwark::rest {

/// Returns the weight from 0 to 1 that an Accept-Encoding field gives to a coding.
[[nodiscard]] double weight_of_coding(std::string_view accepted, std::string_view coding);

/// Applies the request's preconditions and range to a response with an ETag and a body of this size.
/// The range is in `shared_offset` and `shared_bytes`.
[[nodiscard]] http_answer select_from_file(http_answer file, std::size_t size, const http_headers& request);

}  // namespace bulwark::rest
