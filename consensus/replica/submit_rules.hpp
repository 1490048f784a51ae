// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <caf/all.hpp>
#include <caf/error.hpp>
#include <caf/sec.hpp>
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include "bulwark/consensus/core/replica.hpp"
#include "bulwark/consensus/messages.hpp"

namespace bulwark::consensus {

/// Returns the reason why a replica rejects the request, or an empty error if the request is valid.
inline caf::error validate_submit(const submit& request) {
  const request_kind kind{request.kind};
  if (kind != request_kind::write && kind != request_kind::read && kind != request_kind::stale_read)
    return caf::make_error(caf::sec::invalid_argument);
  if (request.payload.size() > payload_bytes_max)
    return caf::make_error(caf::sec::invalid_argument,
                           "a request of " + std::to_string(request.payload.size()) +
                               " bytes; expected at most " + std::to_string(payload_bytes_max));
  return {};
}

/// @pre validate_submit() has accepted the request.
inline client_request to_request(std::uint64_t number, submit request) {
  const std::chrono::milliseconds staleness_max{
      std::min<std::uint64_t>(request.at_most_ms, age_limit_max.count())};
  return {number,        request_kind{request.kind}, std::move(request.payload),
          staleness_max, request.is_new_work,        request.deadline};
}

}  // namespace bulwark::consensus
