// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "bulwark/actors/handlers.hpp"
#include "bulwark/actors/refuse.hpp"
#include "bulwark/actors/shared_function.hpp"
#include "bulwark/consensus/key_scan.hpp"
#include "bulwark/parts/http_front.hpp"
#include "bulwark/parts/rest_endpoint.hpp"

/// These functions define the routes of a REST API for http_front(); see docs/rest.md.
namespace bulwark::rest {

namespace internal {

[[nodiscard]] http_answer json_response(const json_value& body, unsigned status = 0,
                                        const http_headers& headers = {});

/// Converts the result of a handler.
template <class T>
struct result_traits {
  static json_value schema() { return json_schema<T>(); }
  static http_answer convert(const T& value) { return json_response(as_json(value)); }
};
template <class T>
struct result_traits<response<T>> : result_traits<T> {
  static http_answer convert(const response<T>& value) {
    return json_response(as_json(value.body), value.status, value.headers);
  }
};
template <>
struct result_traits<http_answer> {
  static json_value schema() { return {}; }
  static http_answer convert(const http_answer& value) { return value; }
};

using response_function = http_answer (*)(const void* result);

template <class T>
http_answer response_for(const void* result) {
  return result_traits<T>::convert(*static_cast<const T*>(result));
}

later<http_answer> respond_with(const detail::untyped_task& task, response_function convert,
                                json_style style);

template <class T>
later<http_answer> respond_with(const later<T>& task, json_style style = {}) {
  return respond_with(task.untyped(), response_for<T>, style);
}

template <class Parameter>
decltype(auto) argument_for(const request& call) {
  if constexpr (std::is_same_v<Parameter, request>)
    return call;
  else
    return detail::message_in<Parameter>(call);
}

/// Returns a factory that ignores its node.
[[nodiscard]] std::function<endpoint::handler(const services&)> on_every_node(endpoint::handler handler);

/// Describes what a route takes and returns. `message_schema` is null if it takes no message.
struct route_types {
  json_value (*message_schema)();
  json_value (*answer_schema)();
  response_function convert;
};

template <class Message, class Result>
constexpr route_types types_of_route() {
  if constexpr (std::is_same_v<Message, request>)
    return {nullptr, result_traits<Result>::schema, response_for<Result>};
  else
    return {result_traits<Message>::schema, result_traits<Result>::schema, response_for<Result>};
}

using route_function = detail::shared_function<detail::untyped_task(const request&)>;
[[nodiscard]] endpoint function_route(const std::string& pattern, const route_types& types,
                                      const route_function& function);

/// Describes a route that passes its message to an actor.
struct message_route {
  route_types types;
  caf::message (*read)(const http_call& call);
  detail::request_function send;
};

template <class Message>
caf::message read_message(const http_call& call) {
  auto message = detail::message_in<Message>(call);
  return detail::message_from(message);
}

template <class Message>
constexpr message_route route_of_message() {
  static_assert(detail::declared<Message, answer_to<Message>>,
                "the message or its answer is not declared: name it in BULWARK_MESSAGES");
  return {types_of_route<Message, answer_to<Message>>(), read_message<Message>,
          detail::request_answer<answer_to<Message>>};
}

/// `unpack_answer` reads the reply that is stored for an idempotency key.
[[nodiscard]] endpoint keyed_route(const std::string& pattern, const std::string& service_name,
                                   const std::string& key, const message_route& route,
                                   detail::untyped_task::conversion unpack_answer);
[[nodiscard]] endpoint service_route(const std::string& pattern, const std::string& service_name,
                                     const message_route& route);

template <class Handler, class Result, class... Parameters>
endpoint make_route(const std::string& pattern, const Handler& handler,
                    std::function<Result(Parameters...)>*) {
  using message = std::tuple_element_t<0, std::tuple<std::decay_t<Parameters>..., request>>;
  constexpr bool has_message = !std::is_same_v<message, request>;
  static_assert(
      (has_message + ... + std::is_same_v<std::decay_t<Parameters>, request>) == sizeof...(Parameters),
      "a handler takes a message, a `const rest::request&`, or both in this order");
  auto run = [handler](const request& call) {
    return detail::call_for_later(handler, argument_for<std::decay_t<Parameters>>(call)...).untyped();
  };
  return function_route(pattern, types_of_route<message, typename detail::brought<Result>::type>(),
                        route_function::of(std::move(run)));
}

struct event_type {
  std::string name;
  json_value (*schema)();
  std::optional<json_value> (*convert)(const caf::message&);
};

template <class Message>
std::optional<json_value> convert_event(const caf::message& content) {
  if (!content.match_elements<Message>()) return std::nullopt;
  return as_json(content.get_as<Message>(0));
}

[[nodiscard]] endpoint make_events(const std::string& pattern, const std::string& topic_pattern,
                                   const std::vector<event_type>& types);

}  // namespace internal

/// Calls a function with a message, a `const request&`, or both. It returns a value, a response<>, an
/// http_answer or a later<> of those, and must not block.
///
///     rest::route("POST /login", log_in)
template <class Handler>
[[nodiscard]] endpoint route(const std::string& pattern, Handler handler) {
  return internal::make_route(pattern, handler, static_cast<detail::signature_of<Handler>*>(nullptr));
}

/// Sends the message to a keyed actor. `key` is a pattern for request::expand().
///
///     rest::keyed<bid>("POST /auctions/{key}/bids", "auction")
template <class Message>
[[nodiscard]] endpoint keyed(const std::string& pattern, const std::string& service_name,
                             const std::string& key = "{key}") {
  return internal::keyed_route(pattern, service_name, key, internal::route_of_message<Message>(),
                               consensus::once::answer_unpacker<answer_to<Message>>());
}

/// Sends the message to an instance of a service, preferably on this node.
template <class Message>
[[nodiscard]] endpoint service(const std::string& pattern, const std::string& service_name) {
  return internal::service_route(pattern, service_name, internal::route_of_message<Message>());
}

/// Responds with a page of scan_keys(), for the query parameters `prefix`, `after` and `limit`.
template <class State>
[[nodiscard]] endpoint scan(const std::string& pattern, const std::string& service_name) {
  return route(pattern, [service_name](const scan_options& options, const request& call) {
    return scan_keys<State>(call.names, service_name, options);
  });
}

/// Streams a topic's messages of these types, as server-sent events or over a WebSocket. `topic_pattern` is a
/// pattern for request::expand().
///
///     rest::events<bid>("GET /auctions/{key}/events", "auction/{key}")
template <class... Messages>
[[nodiscard]] endpoint events(const std::string& pattern, const std::string& topic_pattern) {
  return internal::make_events(
      pattern, topic_pattern,
      {{std::string{detail::alternative_name<Messages>()}, internal::result_traits<Messages>::schema,
        internal::convert_event<Messages>}...});
}

/// Serves the files of a directory below `prefix`, without authentication. They are read when the node
/// starts. Pass `std::ref(variable)` for the value of an option. An empty directory name serves nothing.
[[nodiscard]] http_offer files(const std::string& prefix, const std::string& directory);
[[nodiscard]] http_offer files(const std::string& prefix, std::reference_wrapper<std::string> directory);

}  // namespace bulwark::rest
