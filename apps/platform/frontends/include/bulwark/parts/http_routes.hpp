// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "bulwark/actors/json_value.hpp"
#include "bulwark/actors/later.hpp"
#include "bulwark/parts/front_options.hpp"
#include "bulwark/parts/http_headers.hpp"
#include "bulwark/supervision/call_policy.hpp"

namespace bulwark {

namespace consensus {
struct replicated_state;
}

namespace fronts {
class route_table;
struct stream_source;
struct body_source;
struct body_sink;
}  // namespace fronts
namespace request_tracing {
struct request_meter;
}

struct http_request {
  std::string method = "POST";
  /// Holds the path and the query. An authentication hook gets the path in its normal form.
  std::string target{};
  std::string body{};
  std::string idempotency_key{};
  http_headers headers{};
  bool uses_tls = false;
};

struct http_answer {
  unsigned status = 200;
  std::string body{};             ///< The body is JSON unless `headers` has a Content-Type.
  std::string allowed_methods{};  ///< Fills the Allow header of a 405 response.
  http_headers headers{};
  request_tracing::trace_context trace{};  ///< The frontend sets this, and sends its ID as X-Trace-Id.
  std::shared_ptr<const fronts::stream_source> stream{};  ///< rest::events() sets this.
  std::shared_ptr<const std::string>
      shared_body{};  ///< If this is set, it is sent instead of `body`, without a copy.
  std::size_t shared_offset = 0, shared_bytes = SIZE_MAX;  ///< Only this part of `shared_body` is sent.
  /// The routes of rest::file() set these two.
  std::shared_ptr<const fronts::body_source> source{};
  std::shared_ptr<const fronts::body_sink> sink{};

  /// Returns the bytes that are sent.
  [[nodiscard]] std::string_view content() const {
    return shared_body ? std::string_view{*shared_body}.substr(shared_offset, shared_bytes) : body;
  }
};

/// Says what the application has decided about the callers of a route.
enum class route_scope : std::uint8_t {
  own_rules,  ///< The application has written the route itself.
  unscoped,   ///< It is a generic offer, and nothing has been decided.
  shared,     ///< Callers who are allowed in may reach the keys of others.
  caller,     ///< Each caller has keys of their own.
};

/// Holds a parsed request, as the handler of a route receives it.
struct http_call {
  std::string key{};  ///< Holds the decoded path segment that matches {key}.
  std::string idempotency_key{};
  std::map<std::string, std::string> query{};
  json_value body{};
  std::map<std::string, std::string> path{};  ///< Holds the decoded values of all placeholders.
  http_headers headers{};
  std::string identity{};  ///< The result of front_options::authenticate, or an empty string.
  /// These two are as the client has sent them. They are set only for http_route::respond.
  std::string target{}, raw_body{};
  json_style style{};  ///< The body and the result should be converted in this style.
  route_scope scope = route_scope::own_rules;
};

/// Describes a parameter in the OpenAPI document.
struct http_parameter {
  std::string name;
  std::string location;  ///< This is "path", "query" or "header".
  json_value schema;
};

/// Tells the frontend what a route gives access to, so that a generic offer cannot undo a REST route's rules.
struct route_access {
  route_scope scope = route_scope::own_rules;
  std::string resource{};     ///< Examples are "/keyed/cart" and "/workflows/order".
  std::string key_pattern{};  ///< An example is "{identity}/{key}".
  std::vector<std::string> identity_fields{};
};

/// Applies a policy to the requests of a route.
struct route_policy {
  using caller_function = std::function<std::string(const http_call&)>;

  call_policy policy;
  caller_function
      caller_of{};  ///< It serves a rate limit per caller. By default, the caller is the identity.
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
  /// Replaces `call` for a handler that chooses its status and headers. If the route has no request schema,
  /// the body need not be JSON.
  std::function<later<http_answer>(const http_call&)> respond{};
  std::vector<http_parameter>
      parameters{};       ///< Parameters that are not listed here are described as strings.
  unsigned status = 200;  ///< The status of a success in the OpenAPI document.
  std::string media_type = "application/json";  ///< The type of a successful response in that document.
  bool is_anonymous = false;                    ///< The route skips authentication.
  bool accepts_any_query = false;
  /// Runs before the handler and before a stored response is used, unless it is empty. False gets status 403.
  std::function<later<bool>(const http_call&)> authorize{};
  std::size_t body_bytes_max = 0;  ///< Unless this is 0, it replaces front_options::request_bytes_max.
  json_style style{};
  route_access access{};
  std::vector<route_policy> policies{};  ///< They apply in this order, after authentication.
  bool streams_body = false;  ///< `respond` runs before the body is read, and answers with a sink for it.
};

namespace fronts {
/// Call these in a catch block. A json_mismatch gets status 400, and any other exception becomes an error.
later<http_answer> answer_for_exception();
caf::error error_for_exception();
}  // namespace fronts

/// Makes the route drop the fields of a body that its request schema does not name.
[[nodiscard]] http_route ignoring_unknown_fields(http_route route);

/// Implements an HTTP frontend without its sockets, so that it can be tested in virtual time. It is
/// thread-safe.
class http_routes {
 public:
  using authenticator = std::function<later<std::string>(const http_request&)>;

  /// Adds GET /openapi.json. Throws std::invalid_argument if two routes match the same requests.
  /// `answers` is the actor of given_answers_state(). Without it, an idempotency key is rejected unless the
  /// route deduplicates requests itself.
  explicit http_routes(std::vector<http_route> routes, const std::string& title = "bulwark",
                       caf::actor answers = {}, idempotency_options idempotency = {},
                       bool needs_token = false, authenticator authenticate = {});

  /// Handles a request. The result is never an error, because errors become responses with an HTTP status.
  /// This object must outlive the request.
  [[nodiscard]] later<http_answer> answer(const http_request& request) const;

  /// Returns the route that would handle the request, or null.
  [[nodiscard]] const http_route* find(std::string_view method, std::string_view target) const;
  /// Names the pairs of routes between which only their order decides, or returns an empty string.
  [[nodiscard]] std::string describe_ambiguities() const;

  /// Returns `{"outcome": "refused", "error": ...}` with the given 4xx status.
  [[nodiscard]] static http_answer refusal(unsigned status, const std::string& reason,
                                           const std::string& field = {});
  /// Returns 503 if the request was not executed, 504 if its outcome is unknown, 500 or 502 for a mistake of
  /// the server, and 4xx otherwise. Internal details are logged, and replaced by the current trace ID.
  [[nodiscard]] static http_answer failure(const caf::error& error);

 private:
  using path_values = std::map<std::string, std::string>;
  [[nodiscard]] later<http_answer> authenticate_and_run(const http_route& route, const http_request& request,
                                                        path_values values,
                                                        const std::string& normal_path) const;
  [[nodiscard]] later<http_answer> run(const http_route& route, const http_request& request,
                                       path_values values, const std::string& identity) const;

  [[nodiscard]] later<http_answer> authorize_and_run(const http_route& route, const http_call& call,
                                                     const std::string& target) const;
  [[nodiscard]] later<http_answer> run_once(const http_route& route, const http_call& call,
                                            const std::string& target) const;

  std::shared_ptr<const fronts::route_table> table_;
  std::vector<request_tracing::request_meter*> meters_;  ///< There is one for each route.
  caf::actor answers_;
  idempotency_options idempotency_;
  authenticator authenticate_;
  bool needs_token_;  ///< The bearer token is then that of the frontend, and does not identify the caller.
};

/// Returns the replicated state in which the frontends of all nodes store their responses by idempotency key.
/// http_front() adds it automatically.
[[nodiscard]] consensus::replicated_state given_answers_state();

}  // namespace bulwark
