// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/parts/http_routes.hpp"

namespace bulwark::fronts {

/// Any other 503 of the frontend gets its Retry-After only when it is sent.
[[nodiscard]] inline bool is_policy_rejection(const http_answer& answer) {
  return answer.status == 503 && !answer.headers.value_of("Retry-After").empty();
}

/// Calls `handle` only if all policies admit the request. Their rate limits answer with status 429.
later<http_answer> under_policies(const std::vector<route_policy>& policies, const http_call& call,
                                  const std::function<later<http_answer>()>& handle);

}  // namespace bulwark::fronts
