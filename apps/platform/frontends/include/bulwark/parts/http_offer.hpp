// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "bulwark/parts/rest_endpoint.hpp"

namespace bulwark {

/// Creates routes for a frontend. It is called when the node starts. Each modifier returns a changed copy,
/// which applies to all of the routes; see docs/fronts.md.
class http_offer : public std::function<std::vector<http_route>(const services& names)> {
 public:
  using function::function;
  // NOLINTNEXTLINE(google-explicit-constructor): Any function that returns routes is an offer.
  http_offer(function make_routes) : function{std::move(make_routes)} {}

  /// Responds with 403 unless the function yields true. The routes then need authentication.
  [[nodiscard]] http_offer allow_if(const std::function<later<bool>(const rest::request&)>& is_allowed) const;
  /// Gives each caller their own keys, workflows or jobs. `key` is a pattern for rest::request::expand().
  [[nodiscard]] http_offer for_caller(const std::string& key = "{identity}/{key}") const;
  /// Declares that all callers may do everything that the routes offer.
  [[nodiscard]] http_offer for_all_callers() const;
  /// Fills this field with the caller's identity, in each message that has it. Clients cannot set it.
  [[nodiscard]] http_offer identity_in(const std::string& field) const;
  /// Replaces front_options::request_bytes_max.
  [[nodiscard]] http_offer body_bytes_max(std::size_t bytes) const;
  /// Adds a policy for the requests; see route_policy.
  [[nodiscard]] http_offer with_policy(const call_policy& policy,
                                       const route_policy::caller_function& caller_of = {}) const;
};

}  // namespace bulwark
