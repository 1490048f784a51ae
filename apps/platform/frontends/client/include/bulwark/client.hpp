// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/json_value.hpp"
#include "bulwark/parts/http_client.hpp"

namespace bulwark {

/// Configures a cluster_client.
struct client_options {
  /// The HTTP frontends of the nodes, or of a load balancer, such as "https://n1.example:8443". A URL may end
  /// in a path, which is put before the path of each route.
  std::vector<std::string> urls{};
  std::string token{};  ///< Unless this is empty, it is sent as `Authorization: Bearer`.
  /// If this is set, it returns the token for each attempt instead. Threads may call it concurrently.
  std::function<std::string()> current_token{};
  duration timeout = std::chrono::seconds{30};  ///< This limits all attempts of a call together.
  /// The client turns to the next node if one does not respond in this time, which then doubles.
  duration attempt_timeout = std::chrono::seconds{5};
  http_client_options http{};  ///< The certificates, the proxy and the limits. Redirects are not followed.
};

/// Adds to one call.
struct call_options {
  /// The values of the route's placeholders, apart from those that are fields of the message.
  std::map<std::string, std::string> path{};
  std::multimap<std::string, std::string> query{};  ///< Further query parameters.
  std::vector<std::string>
      query_fields{};      ///< These fields go into the query, as rest::endpoint::query() expects.
  http_headers headers{};  ///< Further headers.
  /// By default, each call that may change something gets a random key. Choose one to repeat a call safely
  /// after this program has restarted.
  std::string idempotency_key{};
  duration timeout{};  ///< Unless this is zero, it replaces client_options::timeout.
};

/// A cluster_client throws this when it gives up a call.
class call_failed : public std::runtime_error {
 public:
  /// The client calls this constructor.
  call_failed(const std::string& text, request_outcome result) : runtime_error{text}, outcome{result} {}

  request_outcome outcome;        ///< Says whether any of the attempts may have taken effect.
  unsigned status = 0;            ///< The HTTP status of the last attempt, or 0 if that got no response.
  std::string reason{};           ///< The server's explanation, such as the text of a refuse().
  std::string field{};            ///< The field of the message that the server has rejected, if any.
  std::string trace_id{};         ///< The ID under which the server has traced or logged the last attempt.
  std::string idempotency_key{};  ///< If the outcome is unknown, repeat the call with this key.
};

namespace detail {
class node_rotation;

/// A call without its types.
struct untyped_call {
  std::string route;
  json_value message{};  ///< This is null if the route takes none.
  json_value default_message{};
  /// Decodes the response. It is empty if any body is accepted. It may throw json_mismatch.
  std::function<void(const json_value&)> read_answer{};
  const json_value* answer_schema = nullptr;
};
}  // namespace detail

/// Calls the HTTP routes of a cluster from another program, with failover between the nodes and with retries
/// that take effect at most once; see docs/client.md. It needs no actor system. Each call blocks its thread,
/// so an actor should use http_client instead. It is thread-safe, and copies share their connections.
///
///     const cluster_client shop{{.urls = {"http://127.0.0.1:8201", "http://127.0.0.1:8202"}}};
///     const int cents = shop.call_service("pricer", quote{4});
///
/// All calls throw call_failed, and std::invalid_argument if the route or the options are wrong.
class cluster_client {
 public:
  /// Connects to nothing yet. Throws std::invalid_argument, or std::runtime_error if a TLS file is unusable.
  explicit cluster_client(client_options options);

  /// Sends the message to a route, whose pattern is written as on the server, and returns its `answer`. Write
  /// `call<Answer>(…)` if the route responds with another type.
  ///
  ///     shop.call("PUT /orders/{key}", create_order{.cents = 500}, {.path = {{"key", "o1"}}})
  template <class Answer = void, class Message>
  auto call(const std::string& route, const Message& message, const call_options& options = {}) const {
    return run<detail::answer_awaited<Answer, Message>>({route, as_json(message), as_json(Message{})},
                                                        options);
  }

  /// Calls a route that takes no message.
  template <class Answer = done>
  Answer call(const std::string& route, const call_options& options = {}) const {
    return run<Answer>({route}, options);
  }

  /// Calls a route of `offer<Message>(service)`.
  template <class Message>
  answer_to<Message> call_service(const std::string& service, const Message& message,
                                  const call_options& options = {}) const {
    return run<answer_to<Message>>({offered_route("services", service, name_of<Message>()), as_json(message)},
                                   options);
  }

  /// Calls a route of `offer_keyed<Message>(service)`.
  template <class Message>
  answer_to<Message> call_key(const std::string& service, const std::string& key, const Message& message,
                              const call_options& options = {}) const {
    return run<answer_to<Message>>(
        {offered_route("keyed", service, name_of<Message>(), &key), as_json(message)}, options);
  }

  /// Sends any bytes to a route, such as a file, and returns a successful response as it is.
  [[nodiscard]] incoming_response send(const std::string& route, const std::string& body,
                                       const call_options& options = {}) const;

 private:
  template <class Message>
  static constexpr std::string_view name_of() {
    return detail::short_name_of_type<Message>();
  }

  template <class Answer>
  Answer run(detail::untyped_call request, const call_options& options) const {
    Answer answer{};
    if constexpr (!std::is_same_v<Answer, done>) {
      request.read_answer = [&answer](const json_value& value) { answer = from_json<Answer>(value); };
      request.answer_schema = &detail::response_schema<Answer>();
    }
    run_untyped(request, options);
    return answer;
  }

  void run_untyped(const detail::untyped_call& request, const call_options& options) const;
  [[nodiscard]] static std::string offered_route(std::string_view kind, const std::string& service,
                                                 std::string_view message, const std::string* key = nullptr);

  std::shared_ptr<detail::node_rotation> nodes_;
};

}  // namespace bulwark
