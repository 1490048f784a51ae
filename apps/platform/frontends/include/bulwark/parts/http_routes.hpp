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

/// A request, taken apart.
struct http_call {
  std::string key{};  ///< what stands for {key} in the path
  std::string idempotency_key{};
  std::map<std::string, std::string> query{};
  json_value body{};
};

/// One thing that can be called.
struct http_route {
  std::string method = "POST";
  std::string path{};           ///< "/keyed/cart/{key}/add"
  json_value request_schema{};  ///< null: it takes no body
  json_value answer_schema{};
  std::vector<std::string> query_names{};
  bool takes_idempotency_key = false;  ///< `call` sees to that; else the front remembers its answers
  /// May throw json_mismatch. Must not block.
  std::function<later<json_value>(const http_call&)> call{};
  /// Goes with takes_idempotency_key: `call` uses a session_key, which does not last, so the frontend
  /// remembers the answers as well.
  bool uses_session = false;
};

/// Makes the route drop the fields of a body that its request schema does not name.
[[nodiscard]] http_route ignoring_unknown_fields(http_route route);

struct http_request {
  std::string method = "POST";
  std::string target{};  ///< path and query, as they were sent
  std::string body{};
  std::string idempotency_key{};
};

struct http_answer {
  unsigned status = 200;
  std::string body{};             ///< JSON
  std::string allowed_methods{};  ///< For the Allow header of a 405.
};

/// All of an HTTP front but its sockets, so that it can be tested in virtual time. Thread-safe.
class http_routes {
 public:
  /// Adds GET /openapi.json. Throws std::invalid_argument if two have the same method and path.
  /// `answers`: the actor of given_answers_state(); without, an idempotency key that no route takes is
  /// refused.
  explicit http_routes(std::vector<http_route> all, const std::string& title = "bulwark",
                       caf::actor answers = {}, idempotency_options idempotency = {},
                       bool needs_token = false);

  /// Never an error: those are answers with their status.
  [[nodiscard]] later<http_answer> answer(const http_request& what) const;

  /// `{"outcome": "refused", "error": ...}` with a status of 4xx.
  [[nodiscard]] static http_answer refusal(unsigned status, const std::string& why,
                                           const std::string& field = {});
  /// 503 if it was not done, 504 if nobody knows, else 4xx.
  [[nodiscard]] static http_answer failure(const caf::error& why);

 private:
  std::vector<http_route> all_;
  caf::actor answers_;
  idempotency_options idempotency_;
};

/// Where the fronts of all nodes remember what they answered to idempotency keys; http_front() brings it.
[[nodiscard]] consensus::replicated_state given_answers_state();

}  // namespace bulwark
