// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/parts/http_routes.hpp"

#include <algorithm>
#include <charconv>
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
#include "bulwark/consensus/job_queue.hpp"
#include "bulwark/consensus/workflow_client.hpp"
#include "bulwark/parts/rest_endpoint.hpp"
#include "json_text.hpp"
#include "openapi.hpp"
#include "stored_responses.hpp"
#include "url_text.hpp"

namespace bulwark {

namespace {

constexpr std::size_t idempotency_key_max = 200;

/// Keeps one user from receiving the stored response of another.
std::string scope_to_identity(const std::string& key, const std::string& identity) {
  return rest::token_digest(identity).substr(0, 32) + '-' + key;
}

/// Throws json_mismatch.
http_call parse_call(const http_request& request, const http_route& route,
                     std::map<std::string, std::string> path, const std::string& identity) {
  if (request.idempotency_key.size() > idempotency_key_max)
    throw json_mismatch{"Idempotency-Key", "expected at most 200 bytes"};
  http_call call{.idempotency_key = request.idempotency_key,
                 .path = std::move(path),
                 .headers = request.headers,
                 .identity = identity};
  for (auto& [name, value] : call.path) value = fronts::percent_decode(value, false);
  if (call.path.contains("key")) call.key = call.path.at("key");
  const bool takes_json = !route.respond || route.request_schema.is.index() != 0;
  call.body = {json_value::object{}};
  if (takes_json && !request.body.empty()) call.body = read_json(request.body);
  if (route.respond) std::tie(call.target, call.raw_body) = std::tie(request.target, request.body);
  for (auto& [name, value] : fronts::parse_query(request.target)) {
    if (!route.accepts_any_query && std::ranges::count(route.query_names, name) == 0)
      throw json_mismatch{name, "there is no such parameter"};
    call.query[name] = std::move(value);
  }
  return call;
}

unsigned http_status_of(const caf::error& error) {
  const auto outcome = outcome_of(error);
  if (outcome == request_outcome::not_done) return 503;
  if (outcome == request_outcome::unknown) return 504;
  if (error == job_error::no_such_job || error == workflow_error::no_such_workflow) return 404;
  return error == caf::sec::invalid_argument ? 400 : 422;
}

http_answer error_answer(unsigned status, request_outcome outcome, const std::string& reason,
                         const std::string& field = {}) {
  json_value::object body{{"outcome", {std::string{to_string(outcome)}}}, {"error", {reason}}};
  if (!field.empty()) body.push_back({"field", {field}});
  return {status, json_text_of({std::move(body)})};
}

http_answer checked_answer(http_answer answer) {
  auto problem = answer.headers.validate();
  if (answer.status < 200 || answer.status > 599) problem = "its status is not 200 to 599";
  if (problem.empty()) return answer;
  return error_answer(500, request_outcome::unknown, "the handler's response cannot be sent: " + problem);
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

std::string anonymous_scope(const http_request& request) {
  auto scope = "anonymous " + request.target + '\n';
  for (const auto* name : {"Authorization", "Cookie"}) scope.append(request.headers.value_of(name)) += '\n';
  return scope + request.body;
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

/// Among REST routes, a literal path comes before placeholders, and a longer prefix of files before a shorter
/// one.
std::size_t matching_rank(const http_route& route) {
  if (fronts::matches_any_rest(route.path)) return SIZE_MAX - route.path.find('{');
  return route.respond ? std::ranges::count(route.path, '{') : 0;
}

/// Runs the work in the span, and turns its error into a response.
later<http_answer> measured(later<http_answer> work, const request_tracing::span& span,
                            request_tracing::request_meter* meter) {
  return later<http_answer>{
      [work = std::move(work), span, meter](asking context, later<http_answer>::taker callback) {
        context.trace = span.context();
        context.on_exception = fronts::error_for_exception;
        work.start(context, [span, meter, callback = std::move(callback)](caf::expected<http_answer> result) {
          std::string error;
          if (!result) {
            error = error_sentence(result.error());
            result = http_routes::failure(result.error());
          }
          const auto length = span.elapsed();
          const bool has_failed = result->status >= 500;
          meter->observe(length, result->status >= 400, has_failed);
          span.end(length, has_failed, [&] {
            request_tracing::span_text text{meter->name, "status " + std::to_string(result->status)};
            if (has_failed) text.error = error.empty() ? text.detail : error;
            return text;
          });
          result->trace = span.context();
          callback(std::move(result));
        });
      }};
}

}  // namespace

http_routes::http_routes(std::vector<http_route> routes, const std::string& title, caf::actor answers,
                         idempotency_options idempotency, bool needs_token, authenticator authenticate)
    : routes_{std::move(routes)},
      answers_{std::move(answers)},
      idempotency_{idempotency},
      authenticate_{std::move(authenticate)} {
  if (idempotency.retention <= duration::zero() || idempotency.bytes_max == 0)
    throw std::invalid_argument{"the retention and bytes_max of idempotency keys must be greater than zero"};
  auto show = [document = fronts::openapi_document(routes_, title, needs_token, authenticate_ != nullptr)](
                  const http_call&) -> later<json_value> { return document; };
  routes_.push_back(
      {.method = "GET", .path = "/openapi.json", .call = std::move(show), .is_anonymous = true});
  std::ranges::stable_sort(routes_, {}, matching_rank);
  for (const auto& route : routes_)
    meters_.push_back(&request_tracing::request_meter::of("http", route.method + ' ' + route.path));
}

http_answer http_routes::refusal(unsigned status, const std::string& reason, const std::string& field) {
  return error_answer(status, request_outcome::refused, reason, field);
}

http_answer http_routes::failure(const caf::error& error) {
  if (const auto refused = detail::refusal_in(error)) return refusal(refused->first, refused->second);
  return error_answer(http_status_of(error), outcome_of(error), error_sentence(error));
}

later<http_answer> http_routes::run(const http_route& route, const http_request& request, path_values values,
                                    const std::string& identity) const try {
  auto call = parse_call(request, route, std::move(values), identity);
  // Anonymous callers can be told apart only by what they send, such as a password.
  if (authenticate_ && !call.idempotency_key.empty())
    call.idempotency_key = scope_to_identity(
        call.idempotency_key, identity.empty() ? anonymous_scope(request) : "user " + identity);
  if (!route.authorize) return run_once(route, call, request.target);
  return as_precondition(route.authorize(call))
      .then([this, &route, call, target = request.target](bool is_allowed) -> later<http_answer> {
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
  return fronts::answer_once(answers_, begin, work.otherwise(failure));
} catch (...) {
  return fronts::answer_for_exception();
}

later<http_answer> http_routes::authenticate_and_run(const http_route& route, const http_request& request,
                                                     path_values values) const try {
  if (!authenticate_ || route.is_anonymous) return run(route, request, std::move(values), {});
  const auto proceed = [this, &route, request, values](const std::string& identity) -> later<http_answer> {
    if (identity.empty()) return refusal(401, "the request has no valid credentials");
    return run(route, request, values, identity);
  };
  return as_precondition(authenticate_(request)).then(proceed);
} catch (...) {
  return fronts::answer_for_exception();
}

caf::error fronts::error_for_exception() try { throw; } catch (const json_mismatch& error) {
  return refuse(400, error.what());
} catch (...) {
  return error_of_exception(std::current_exception());
}

later<http_answer> fronts::answer_for_exception() try { throw; } catch (const json_mismatch& error) {
  return http_routes::refusal(400, error.what(), error.field());
} catch (...) {
  return error_of_exception(std::current_exception());
}

later<http_answer> http_routes::answer(const http_request& request) const {
  const auto path = std::string_view{request.target}.substr(0, request.target.find('?'));
  const auto method = request.method == "HEAD" ? "GET" : request.method;
  std::string allowed;
  for (std::size_t index = 0; index < routes_.size(); ++index) {
    const auto& route = routes_[index];
    auto values = fronts::match_path(route.path, path);
    if (!values) continue;
    const bool is_fallback = fronts::matches_any_rest(route.path);
    if (is_fallback && !allowed.empty()) break;
    if (route.method != method && route.method != request.method) {
      if (!is_fallback) allowed += (allowed.empty() ? "" : ", ") + route.method;
      continue;
    }
    const request_tracing::span span{
        request_tracing::parse_traceparent(request.headers.value_of("traceparent")),
        request_tracing::span_kind::server};
    const request_tracing::scope traced{span.context()};
    return measured(authenticate_and_run(route, request, std::move(*values)), span, meters_[index]);
  }
  if (allowed.empty()) return refusal(404, "no route matches this path; GET /openapi.json lists the routes");
  auto refused = refusal(405, "expected " + allowed);
  refused.allowed_methods = allowed.find("GET") == std::string::npos ? allowed : allowed + ", HEAD";
  return refused;
}

}  // namespace bulwark
