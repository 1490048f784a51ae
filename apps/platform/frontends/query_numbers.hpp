// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string>

#include "bulwark/parts/http_routes.hpp"

namespace bulwark {

/// Returns a parameter of the query, or 0 if it is absent. Throws json_mismatch.
[[nodiscard]] std::int64_t number_in_query(const http_call& call, const std::string& name,
                                           std::int64_t minimum, std::int64_t maximum);

/// Gives the route's query parameters for jobs and workflows, such as `wait_ms`, their type in OpenAPI.
void describe_number_parameters(http_route& route);

}  // namespace bulwark
