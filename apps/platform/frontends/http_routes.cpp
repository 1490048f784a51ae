// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/parts/http_routes.hpp"

#include <algorithm>
#include <optional>
#include <stdexcept>
#include <string_view>
#include <utility>

#include "bulwark/actors/core/stable_hash.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/refuse.hpp"
#include "bulwark/actors/request_meter.hpp"
#include "bulwark/actors/tracing.hpp"
#include "bulwark/parts/rest_endpoint.hpp"
#include "client_errors.hpp"
#include "http_spans.hpp"
#include "json_text.hpp"
#include "openapi.hpp"
#include "routing/call_parser.hpp"
#include "routing/offer_scopes.hpp"
#include "routing/route_policy.hpp"
#include "routing/route_table.hpp"
#include "stored_responses.hpp"
#include "unknown_fields.hpp"
#include "url_text.hpp"

namespace bulwark {

namespace {

http_answer checked_answer(http_answer answer) {
  auto problem = answer.headers.validate();
  if (answer.status < 200 || answer.status > 599) problem = "its status is not 200 to 599";
  if (!problem.empty())
    return fronts::error_answer(500, request_outcome::unknown,
                                {"the handler's response cannot be sent: " + problem});
  for (auto& [name, value] : answer.headers)
    if (fronts::ascii_lowercase(name) == "location")
      value = fronts::percent_encode(
          value, [](unsigned char byte) { return byte > ' ' && byte <= '~' && byte != '\\'; });
  return answer;
}

later<http_answer> call_handler(const http_route& route, const http_call& call) {
  if (route.respond) return route.respond(call).then(checked_answer);
  return route.call(call).then([](const json_value& result) {
    return http_answer{200, json_text_of(result)};
  });
}

/// Returns the scope of an idempotency key, such as "/services/pricer".
std::string receiver_of(const http_route& route, const http_call& call) {
  if (!route.respond && call.path.size() == call.path.count("key"))
    return route.path.substr(0, route.path.rfind('/')) + ' ' + call.key;
  auto receiver = route.path;
  for (const auto& [name, value] : call.path) receiver += ' ' + std::to_string(value.size()) + ' ' + value;
  return receiver;
}

/// Anonymous callers can be told apart only by what they send, such as a password.
std::string anonymous_prefix(const http_request& request, const http_route& route) {
  auto scope = "anonymous " + request.target + '\n';
  for (const auto* name : {"Authorization", "Cookie"}) scope.append(request.headers.value_of(name)) += '\n';
  for (const auto& parameter : route.parameters)
    if (parameter.location == "header") scope.append(request.headers.value_of(parameter.name)) += '\n';
  return fronts::scope_prefix(scope + request.body);
}

http_answer wrong_method(const std::string& allowed) {
  auto refused = http_routes::refusal(405, "expected " + allowed);
  refused.allowed_methods = allowed;
  return refused;
}

/// Whatever happens to a check of the caller, the request itself has not been executed.
template <class T>
later<T> as_precondition(const later<T>& check) {
  const auto not_executed = [](const caf::error& cause) {
    if (outcome_of(cause) != request_outcome::unknown) return cause;
    return caf::make_error(service_error::not_handled,
                           "the caller could not be checked: " + error_sentence(cause));
  };
  return check.reads_only().otherwise(not_executed).reads_only();
}

/// Holds the verdict of the authentication hook.
struct caller {
  std::string identity;
  std::string refusal{};  ///< This says why `identity` is empty.
};

/// Makes a value of the hook's 401, so that it can be told from a 401 of the route.
later<caller> caller_of(const later<std::string>& hook) {
  const auto on_identity = [](std::string identity) {
    return identity.empty() ? caller{{}, "the request has no valid credentials"}
                            : caller{std::move(identity)};
  };
  const auto on_error = [](const caf::error& cause) -> later<caller> {
    const auto refused = detail::refusal_in(cause);
    if (refused && refused->first == 401) return caller{{}, refused->second};
    return cause;
  };
  return as_precondition(hook).then(on_identity).otherwise(on_error).reads_only();
}

/// Runs the work in the span, and turns its error into a response.
later<http_answer> measured(later<http_answer> work, const request_tracing::span& span,
                            request_tracing::request_meter* meter, fronts::served_request served) {
  return later<http_answer>{[work = std::move(work), span, meter, served](
                                asking context, later<http_answer>::taker callback) {
    context.trace = span.context();
    context.on_exception = fronts::error_for_exception;
    work.start(context, [span, meter, served,
                         callback = std::move(callback)](caf::expected<http_answer> result) {
      std::string error;
      if (!result) {
        const request_tracing::scope traced{span.context()};
        error = error_sentence(result.error());
        result = http_routes::failure(result.error());
      }
      const auto length = span.elapsed();
      const bool has_failed = result->status >= 500;
      meter->observe(length, result->status >= 400, has_failed);
      span.end(length, has_failed, [&] { return fronts::server_span_text(served, result->status, error); });
      result->trace = span.context();
      callback(std::move(result));
    });
  }};
}

}  // namespace

http_routes::http_routes(std::vector<http_route> routes, const std::string& title, caf::actor answers,
                         idempotency_options idempotency, bool needs_token, authenticator authenticate)
    : answers_{std::move(answers)},
      idempotency_{idempotency},
      authenticate_{std::move(authenticate)},
      needs_token_{needs_token} {
  if (idempotency.retention <= duration::zero() || idempotency.bytes_max == 0)
    throw std::invalid_argument{"the retention and bytes_max of idempotency keys must be greater than zero"};
  auto show = [document = fronts::openapi_document(routes, title, needs_token, authenticate_ != nullptr)](
                  const http_call&) -> later<json_value> { return document; };
  const auto is_document = [](const http_route& route) {
    return route.method == "GET" && route.path == "/openapi.json";
  };
  if (std::ranges::none_of(routes, is_document))
    routes.push_back(
        {.method = "GET", .path = "/openapi.json", .call = std::move(show), .is_anonymous = true});
  table_ = std::make_shared<const fronts::route_table>(std::move(routes));
  for (const auto& [route, pattern] : table_->entries())
    meters_.push_back(&request_tracing::request_meter::of("http", route.method + ' ' + route.path));
}

http_answer http_routes::refusal(unsigned status, const std::string& reason, const std::string& field) {
  return fronts::error_answer(status, request_outcome::refused, {reason}, field);
}

http_answer http_routes::failure(const caf::error& error) {
  if (const auto refused = detail::refusal_in(error)) return refusal(refused->first, refused->second);
  auto answer = fronts::error_answer(fronts::http_status_of(error), outcome_of(error),
                                     fronts::describe_for_client(error));
  if (const auto delay = rejection_delay(error))
    answer.headers = {{"Retry-After", std::to_string(std::max<std::int64_t>(
                                          std::chrono::ceil<std::chrono::seconds>(*delay).count(), 1))}};
  return answer;
}

later<http_answer> http_routes::run(const http_route& route, const http_request& request, path_values values,
                                    const std::string& identity) const try {
  auto call = fronts::parse_call(request, route, std::move(values), identity);
  if (authenticate_ && !call.idempotency_key.empty())
    call.idempotency_key.insert(
        0, identity.empty() ? anonymous_prefix(request, route) : fronts::user_prefix(identity));
  if (route.policies.empty()) return authorize_and_run(route, call, request.target);
  return fronts::under_policies(route.policies, call, [this, &route, call, target = request.target] {
    return authorize_and_run(route, call, target);
  });
} catch (...) {
  return fronts::answer_for_exception();
}

later<http_answer> http_routes::authorize_and_run(const http_route& route, const http_call& call,
                                                  const std::string& target) const try {
  if (!route.authorize) return run_once(route, call, target);
  return as_precondition(route.authorize(call))
      .then([this, &route, call, target](bool is_allowed) -> later<http_answer> {
        if (!is_allowed) return refusal(403, "the caller is not allowed to do this");
        return run_once(route, call, target);
      });
} catch (...) {
  return fronts::answer_for_exception();
}

later<http_answer> http_routes::run_once(const http_route& route, const http_call& call,
                                         const std::string& target) const try {
  auto work = call_handler(route, call);
  if (call.idempotency_key.empty() || route.method == "GET") return work;
  if (route.takes_idempotency_key && !(route.uses_session && answers_)) return work;
  if (!answers_)
    throw json_mismatch{"Idempotency-Key", "this route cannot deduplicate requests; omit the header"};
  const auto path = target.substr(0, target.find('?'));
  const auto receiver = receiver_of(route, call);
  const fronts::begin_once begin{
      .key = path + ' ' + call.idempotency_key,
      .id = std::to_string(receiver.size()) + ' ' + receiver + call.idempotency_key,
      .route = stable_hash_of(route.method + ' ' + route.path),
      .uses_session = route.uses_session,
      .retention_ms = std::chrono::ceil<std::chrono::milliseconds>(idempotency_.retention).count(),
      .bytes_max = idempotency_.bytes_max};
  if (route.streams_body) return fronts::finish_upload_once(answers_, begin, work, {route, call});
  return fronts::answer_once(answers_, begin, work.otherwise(failure), {route, call});
} catch (...) {
  return fronts::answer_for_exception();
}

later<http_answer> http_routes::authenticate_and_run(const http_route& route, const http_request& request,
                                                     path_values values, const std::string& normal_path) const
    try {
  if (!authenticate_ || route.is_anonymous) return run(route, request, std::move(values), {});
  const auto proceed = [this, &route, request, values](const caller& verdict) -> later<http_answer> {
    if (!verdict.identity.empty()) return run(route, request, values, verdict.identity);
    return fronts::unauthorized(verdict.refusal, !needs_token_ && !request.headers.bearer_token().empty());
  };
  // A hook that looks at the path must see the one that has chosen the route.
  const auto path_bytes = request.target.find('?');
  if (request.target.compare(0, path_bytes, normal_path) == 0)
    return caller_of(authenticate_(request)).then(proceed);
  auto normalized = request;
  normalized.target.replace(0, path_bytes, normal_path);
  return caller_of(authenticate_(normalized)).then(proceed);
} catch (...) {
  return fronts::answer_for_exception();
}

caf::error fronts::error_for_exception() try { throw; } catch (const json_mismatch& error) {
  return refuse(400, error.what());
} catch (...) {
  return error_of_exception(std::current_exception());
}

later<http_answer> fronts::answer_for_exception() try { throw; } catch (const unsupported_body& error) {
  auto refused = http_routes::refusal(415, error.what(), error.field());
  if (error.field() == "Content-Encoding") refused.headers = {{"Accept-Encoding", "identity"}};
  return refused;
} catch (const json_mismatch& error) {
  return http_routes::refusal(400, error.what(), error.field());
} catch (...) {
  return error_of_exception(std::current_exception());
}

const http_route* http_routes::find(std::string_view method, std::string_view target) const {
  const auto* found = table_->find(method, fronts::parse_path(target).value_or(fronts::url_path{})).found;
  return found ? &found->route : nullptr;
}

std::string http_routes::describe_ambiguities() const { return table_->ambiguities(); }

later<http_answer> http_routes::answer(const http_request& request) const {
  auto path = fronts::parse_path(request.target);
  if (!path) return refusal(400, "the path has a % without two hexadecimal digits");
  auto match = table_->find(request.method, std::move(*path));
  if (!match.found && !match.other_methods.empty()) return wrong_method(match.other_methods);
  if (!match.found) return refusal(404, "no route matches this path; GET /openapi.json lists the routes");
  const auto& [route, pattern] = *match.found;
  const request_tracing::span span{
      request_tracing::parse_traceparent(request.headers.value_of("traceparent")),
      request_tracing::span_kind::server};
  const request_tracing::scope traced{span.context()};
  auto values = pattern.values_in(match.path);
  auto work =
      authenticate_and_run(route, request, std::move(values), authenticate_ ? pattern.spell(match.path) : "");
  // A file may have the same path as a route with another method.
  if (!match.other_methods.empty())
    work = work.then([allowed = match.other_methods](const http_answer& response) {
      return response.status == 404 ? wrong_method(allowed) : response;
    });
  auto* const meter = meters_[static_cast<std::size_t>(match.found - table_->entries().data())];
  return measured(std::move(work), span, meter, {&route, request.method == "HEAD", request.uses_tls});
}

http_route ignoring_unknown_fields(http_route route) {
  const auto make_lenient = [&](auto& handler) {
    if (!handler) return;
    handler = [strict = std::move(handler), schema = route.request_schema](http_call call) {
      drop_unknown_fields(call.body, &schema);
      return strict(call);
    };
  };
  // The schema also covers handlers that ignore the style, but it ends at a certain depth.
  route.style.ignores_unknown_fields = true;
  make_lenient(route.call);
  make_lenient(route.respond);
  return route;
}

}  // namespace bulwark
