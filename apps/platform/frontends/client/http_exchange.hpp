// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "connection_pool.hpp"

namespace bulwark::fronts {

using exchange_callback = std::function<void(caf::expected<incoming_response>)>;

/// Does nothing if the value is empty.
void add_unless_set(http_headers& headers, const std::string& name, const std::string& value);
/// Adds the headers that follow from the other fields. Throws std::invalid_argument if the method or a header
/// cannot be sent.
void complete_headers(outgoing_request& request);

/// Sends a valid request once, within its timeout. The callback runs in the client's event loop. An error has
/// the outcome `unknown` if and only if writing the request had begun.
void start_exchange(const std::shared_ptr<connection_pool>& pool, const outgoing_request& request,
                    exchange_callback callback);

}  // namespace bulwark::fronts
