// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "bulwark/actors/handlers.hpp"
#include "bulwark/actors/refuse.hpp"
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

template <class T>
caf::expected<http_answer> convert_or_fail(const T& result, json_style style) try {
  return style.apply([&] { return result_traits<T>::convert(result); });
} catch (...) {
  return error_of_exception(std::current_exception());
}

template <class T>
later<http_answer> respond_with(const later<T>& task, json_style style = {}) {
  return later<http_answer>{[task, style](const asking& context, const later<http_answer>::taker& callback) {
    task.start(context, [callback, style](const caf::expected<T>& result) {
      if (!result) return callback(result.error());
      callback(convert_or_fail(*result, style));
    });
  }};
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

template <class Handler, class Result, class... Parameters>
endpoint make_route(const std::string& pattern, const Handler& handler,
                    std::function<Result(Parameters...)>*) {
  using message = std::tuple_element_t<0, std::tuple<std::decay_t<Parameters>..., request>>;
  constexpr bool has_message = !std::is_same_v<message, request>;
  static_assert(
      (has_message + ... + std::is_same_v<std::decay_t<Parameters>, request>) == sizeof...(Parameters),
      "a handler takes a message, a `const rest::request&`, or both in this order");
  const auto run = [handler](const request& call) {
    return respond_with(detail::call_for_later(handler, argument_for<std::decay_t<Parameters>>(call)...),
                        call.style);
  };
  endpoint::definition defined{
      pattern, {}, result_traits<typename detail::brought<Result>::type>::schema, on_every_node(run)};
  if constexpr (has_message) defined.message_schema = result_traits<message>::schema;
  return endpoint{std::move(defined)};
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
  const auto make_handler = [=](const services& names) -> endpoint::handler {
    return [key, actors = names.keyed(service_name)](const request& call) {
      return internal::respond_with(
          detail::call_key(actors, call.expand(key), call, detail::message_in<Message>(call)), call.style);
    };
  };
  endpoint::definition defined{pattern, internal::result_traits<Message>::schema,
                               internal::result_traits<answer_to<Message>>::schema, make_handler, key};
  defined.resource = "/keyed/" + service_name;
  return endpoint{std::move(defined)}.deduplicates();
}

/// Sends the message to an instance of a service, preferably on this node.
template <class Message>
[[nodiscard]] endpoint service(const std::string& pattern, const std::string& service_name) {
  const auto make_handler = [=](const services& names) -> endpoint::handler {
    return [router = detail::offered_router(names, service_name)](const request& call) {
      return internal::respond_with(ask(router, detail::offer_limit, detail::message_in<Message>(call)),
                                    call.style);
    };
  };
  endpoint::definition defined{pattern, internal::result_traits<Message>::schema,
                               internal::result_traits<answer_to<Message>>::schema, make_handler, ""};
  defined.resource = "/services/" + service_name;
  return endpoint{std::move(defined)};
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
