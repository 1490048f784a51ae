// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "cors.hpp"
#include "front_server.hpp"

namespace bulwark::fronts {

/// Holds what all connections of an HTTP frontend share.
struct http_site {
  struct body_rules {
    std::size_t bytes_max = 0;
    bool is_streamed = false;
  };

  /// Returns how the body of a request is read.
  [[nodiscard]] body_rules rules_for_body(std::string_view method, std::string_view target) const;

  http_routes routes;
  cors_policy cors;
  std::size_t default_body_limit;
  bool has_route_limits;  ///< Without them, a request's route need not be known before its body is read.
};

[[nodiscard]] http_answer body_too_large(std::size_t limit);

/// Returns a connection that passes HTTP requests to the routes.
[[nodiscard]] std::shared_ptr<net::connection> make_routing_connection(
    const std::shared_ptr<const http_site>& site, const std::shared_ptr<server>& owner,
    net::tcp::socket socket);

}  // namespace bulwark::fronts
