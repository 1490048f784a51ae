// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "host_context.hpp"

namespace bulwark::consensus::keys {

// These return why a turn's result cannot be stored, or an empty string.

/// `after` is the visible record after the request.
[[nodiscard]] std::string check_key_size(const host_context& context, const key_activation& activation,
                                         const key_request& turn, const kept_key& after);
[[nodiscard]] std::string check_reply_size(const packed& reply);

}  // namespace bulwark::consensus::keys
