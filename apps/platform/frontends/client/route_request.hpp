// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/client.hpp"

namespace bulwark::fronts {

/// Puts each field of the message where the route expects it. The `url` of the result is only its path and
/// its query. Throws std::invalid_argument.
[[nodiscard]] outgoing_request request_for_route(const detail::untyped_call& call,
                                                 const call_options& options);

/// Throws std::invalid_argument if no path can carry the text as one segment.
[[nodiscard]] std::string encoded_segment(const std::string& text);

}  // namespace bulwark::fronts
