// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>

#include "bulwark/parts/http_client.hpp"

/// Decides what a response means for the client, by RFC 9110.
namespace bulwark::fronts {

/// Returns zero if the header is missing or invalid, and less for a date in the past.
[[nodiscard]] std::chrono::seconds retry_after(const http_headers& headers);

/// Returns the error for a status other than 2xx. It carries the response's Retry-After.
[[nodiscard]] caf::error error_of_status(const incoming_response& response, const std::string& origin);

/// Returns the request that follows a redirect, or nothing if the response is none that can be followed
/// safely.
[[nodiscard]] std::optional<outgoing_request> redirected(outgoing_request request,
                                                         const incoming_response& response);

}  // namespace bulwark::fronts
