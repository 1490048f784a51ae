// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>

#include "bulwark/parts/http_routes.hpp"

namespace bulwark::rest {

/// Maps fields of a message to the parts of a request that fill them. The location may also be "identity".
using field_sources = std::map<std::string, http_parameter>;

/// Adds the sources that the route's method and path imply, and sets the route's parameters and request
/// schema. Throws std::invalid_argument.
[[nodiscard]] field_sources plan_binding(field_sources sources, const json_value& message_schema,
                                         http_route& route);

/// Adds the fields to the call's body. Throws json_mismatch.
void bind_fields(const field_sources& sources, http_call& call);

/// Converts an HTML form to an object. `fields` has the schemas of its members. Throws json_mismatch.
[[nodiscard]] json_value read_form(std::string_view body, const json_value& fields);

}  // namespace bulwark::rest
