// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <boost/beast/http/message.hpp>
#include <optional>

#include "bulwark/parts/http_routes.hpp"
#include "front_server.hpp"
#include "net/http_connection.hpp"

namespace bulwark::fronts {

/// Returns the refusal that a request gets for its header alone, if any. A target in absolute form is
/// rewritten to a path and a Host header.
[[nodiscard]] std::optional<http_answer> check_header(boost::beast::http::request_header<>& header,
                                                      const server& listener, bool is_preflight);

[[nodiscard]] bool wants_websocket(const boost::beast::http::request_header<>& header);
[[nodiscard]] bool wants_event_source(const boost::beast::http::request_header<>& header);

/// Returns the status line and the header fields for an answer, except Content-Length and Connection.
[[nodiscard]] net::response_header header_of(const http_answer& answer, const http_headers& cors_fields);

}  // namespace bulwark::fronts
