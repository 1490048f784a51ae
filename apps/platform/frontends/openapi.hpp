// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/parts/http_routes.hpp"

namespace bulwark::fronts {

/// Describes the routes in OpenAPI 3.1. Throws std::invalid_argument if two have the same method and path.
[[nodiscard]] json_value openapi_document(const std::vector<http_route>& routes, const std::string& title,
                                          bool needs_token, bool authenticates);

}  // namespace bulwark::fronts
