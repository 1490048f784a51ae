// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "bulwark/actors/json_value.hpp"
#include "bulwark/actors/later.hpp"
#include "bulwark/parts/front_options.hpp"

namespace bulwark {

namespace consensus {
struct replicated_state;
}

/// Holds a parsed request, as the handler of a route receives it.
struct http_call {
  std::string key{};  ///< Holds the decoded path segment that matches {key}.
  std::string idempotency_key{};
  std::map<std::string, std::string> query{};
  json_value body{};
};

/// Describes one HTTP endpoint and its handler.
struct http_route {
  std::string method = "POST";
  std::string path{};           ///< An example is "/keyed/cart/{key}/add".
  json_value request_schema{};  ///< The schema is null if the route takes no body.
  json_value answer_schema{};
  std::vector<std::string> query_names{};
  /// Set this if `call` deduplicates requests itself. Otherwise, the frontend stores the responses.
  bool takes_idempotency_key = false;
  /// Handles a request. It may throw json_mismatch, and must not block.
  std::function<later<json_value>(const http_call&)> call{};
  /// Set this with `takes_idempotency_key` if `call` deduplicates with a session_key. Sessions can be
  /// evicted, so the frontend then stores the responses as well.
  bool uses_session = false;
};

/// Makes the route drop the fields of a body that its request schema does not name.
[[nodiscard]] http_route ignoring_unknown_fields(http_route route);

struct http_request {
  std::string method = "POST";
  std::string target{};  ///< Holds the path and the query as the client sent them.
  std::string body{};
  std::string idempotency_key{};
};

struct http_answer {
  unsigned status = 200;
  std::string body{};             ///< The body is JSON.
  std::string allowed_methods{};  ///< Fills the Allow header of a 405 response.
};

/// Implements an HTTP frontend without its sockets, so that it can be tested in virtual time. It is
/// thread-safe.
class http_routes {
 public:
  /// Adds GET /openapi.json. Throws std::invalid_argument if two routes have the same method and path.
  /// `answers` is the actor of given_answers_state(). Without it, an idempotency key is rejected unless the
  /// route deduplicates requests itself.
  explicit http_routes(std::vector<http_route> routes, const std::string& title = "bulwark",
                       caf::actor answers = {}, idempotency_options idempotency = {},
                       bool needs_token = false);

  /// Handles a request. The result is never an error, because errors become responses with an HTTP status.
  [[nodiscard]] later<http_answer> answer(const http_request& request) const;

  /// Returns `{"outcome": "refused", "error": ...}` with the given 4xx status.
  [[nodiscard]] static http_answer refusal(unsigned status, const std::string& reason,
                                           const std::string& field = {});
  /// Returns 503 if the request was not executed, 504 if its outcome is unknown, and 4xx otherwise.
  [[nodiscard]] static http_answer failure(const caf::error& error);

 private:
  std::vector<http_route> routes_;
  caf::actor answers_;
  idempotency_options idempotency_;
};

/// Returns the replicated state in which the frontends of all nodes store their responses by idempotency key.
/// http_front() adds it automatically.
[[nodiscard]] consensus::replicated_state given_answers_state();

}  // namespace bulwark
