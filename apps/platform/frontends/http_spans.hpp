// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/span_store.hpp"
#include "bulwark/parts/http_routes.hpp"
#include "client/parsed_url.hpp"

/// Describes spans by OpenTelemetry's conventions for HTTP. Paths are redacted, as they may contain secrets.
namespace bulwark::fronts {

struct served_request {
  const http_route* route;
  bool is_head;
  bool uses_tls;
};

[[nodiscard]] request_tracing::span_text server_span_text(const served_request& request, unsigned status,
                                                          const std::string& error);

/// `status` is 0 if there is no response.
[[nodiscard]] request_tracing::span_text client_span_text(const std::string& method, const parsed_url& url,
                                                          unsigned status, const caf::error& error);

}  // namespace bulwark::fronts
