// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <map>
#include <string>

#include "bulwark/parts/http_routes.hpp"
#include "bulwark/supervision/services.hpp"

namespace bulwark::rest {

/// Holds all that a handler can know about its request.
struct request : http_call {
  services names;

  /// Replaces the placeholders in a pattern such as "auction/{id}" with path parameters, and {identity} with
  /// the caller. Unless the pattern is a single placeholder, it throws json_mismatch for a value with a
  /// slash, which could name something else.
  [[nodiscard]] std::string expand(std::string_view pattern) const;
};

/// Returns 256 random bits in hexadecimal, for use as a secret.
[[nodiscard]] std::string new_token();
/// Returns the SHA-256 of a token in hexadecimal, which is safe to store and to log.
[[nodiscard]] std::string token_digest(std::string_view token);

/// A handler returns this to choose the status and the headers.
template <class T>
struct response {
  T body{};
  unsigned status = 0;  ///< 0 stands for the status of the endpoint.
  http_headers headers{};
};

/// Describes one route, and converts to an offer for http_front(). The functions in rest.hpp create
/// endpoints. A node does not start if an endpoint is invalid.
class endpoint {
 public:
  using handler = std::function<later<http_answer>(const request&)>;

  struct definition {
    std::string pattern;                           ///< A method and a path, such as "GET /orders/{id}".
    std::function<json_value()> message_schema{};  ///< This is empty if the handler takes no message.
    std::function<json_value()> answer_schema{};
    std::function<handler(const services&)> make_handler;
    /// The pattern of a key or a topic. If this is set, every path parameter must occur in it or be a field.
    std::optional<std::string> receiver{};
    std::string media_type = "application/json";
    std::vector<std::string> query_names{};  ///< The handler reads these parameters itself.
    std::string resource{};                  ///< See route_access.
    std::vector<std::string> path_names{};   ///< The handler reads these placeholders itself.
    std::size_t streamed_bytes_max = 0;  ///< Unless this is 0, it is the default limit of a streamed body.
  };
  explicit endpoint(definition defined) : definition_{std::move(defined)} {}

  // Each of these returns a changed copy.

  /// Sets the status of a success, such as 201.
  [[nodiscard]] endpoint status(unsigned code) const;
  /// Skips front_options::authenticate.
  [[nodiscard]] endpoint anonymous() const;
  /// Responds with 403 unless the function yields true.
  [[nodiscard]] endpoint allow_if(std::function<later<bool>(const request&)> is_allowed) const;
  /// Fills a field of the message with the caller's identity. Clients cannot set that field.
  [[nodiscard]] endpoint identity_in(const std::string& field) const;
  /// Fills a field from a request header.
  [[nodiscard]] endpoint header_in(const std::string& field, const std::string& header) const;
  /// Fills a field from the query parameter of the same name. GET and DELETE do that for all fields.
  [[nodiscard]] endpoint query(const std::string& field) const;
  /// Declares that the handler is safe to repeat with the same `idempotency_key`, so no response is stored.
  [[nodiscard]] endpoint deduplicates() const;
  /// Replaces front_options::request_bytes_max for this route.
  [[nodiscard]] endpoint body_bytes_max(std::size_t bytes) const;
  /// Adds a policy for the requests; see route_policy.
  [[nodiscard]] endpoint with_policy(const call_policy& policy,
                                     route_policy::caller_function caller_of = {}) const;
  /// Lists the WebSocket subprotocols that an event route accepts, the preferred one first.
  [[nodiscard]] endpoint subprotocols(std::vector<std::string> names) const;

  /// Throws std::invalid_argument.
  std::vector<http_route> operator()(const services& names) const;

 private:
  [[nodiscard]] endpoint with_source(const std::string& field, http_parameter source) const;
  void check_placeholders(const http_route& route,
                          const std::map<std::string, http_parameter>& sources) const;

  definition definition_;
  std::map<std::string, http_parameter> sources_;  ///< These fields do not come from the body.
  std::vector<std::function<later<bool>(const request&)>> conditions_;
  std::vector<std::string> subprotocols_;
  std::vector<route_policy> policies_;
  std::size_t body_bytes_max_ = 0;
  unsigned status_ = 200;
  bool is_anonymous_ = false;
  bool deduplicates_ = false;
};

}  // namespace bulwark::rest
