// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/parts/http_routes.hpp"

namespace bulwark::fronts {

/// Reports a body in a format that the route cannot read, which gets status 415.
struct unsupported_body : json_mismatch {
  using json_mismatch::json_mismatch;
};

/// Reads the query and the body of a request. Throws json_mismatch.
[[nodiscard]] http_call parse_call(const http_request& request, const http_route& route,
                                   std::map<std::string, std::string> path, const std::string& identity);

}  // namespace bulwark::fronts
