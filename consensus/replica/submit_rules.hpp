// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <caf/error.hpp>
#include <caf/make_message.hpp>
#include <caf/sec.hpp>
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include "bulwark/consensus/core/replica.hpp"
#include "bulwark/consensus/messages.hpp"

namespace bulwark::consensus {

/// No error if a replica takes it.
inline caf::error objection_to(const submit& what) {
  const request_kind kind{what.kind};
  if (kind != request_kind::write && kind != request_kind::read && kind != request_kind::stale_read)
    return caf::make_error(caf::sec::invalid_argument);
  if (what.payload.size() > payload_bytes_max)
    return caf::make_error(caf::sec::invalid_argument, "a request of " + std::to_string(what.payload.size()) +
                                                           " bytes; expected at most " +
                                                           std::to_string(payload_bytes_max));
  return {};
}

/// @pre there is no objection to it
inline client_request to_request(std::uint64_t number, submit what) {
  const std::chrono::milliseconds at_most{std::min<std::uint64_t>(what.at_most_ms, age_limit_max.count())};
  return {number, request_kind{what.kind}, std::move(what.payload), at_most};
}

}  // namespace bulwark::consensus
