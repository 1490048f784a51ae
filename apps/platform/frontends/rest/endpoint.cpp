// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>

#include "bulwark/actors/error_marks.hpp"
#include "bulwark/parts/rest.hpp"
#include "field_binding.hpp"
#include "frontends/json_text.hpp"
#include "frontends/query_numbers.hpp"
#include "frontends/streams/stream_source.hpp"
#include "frontends/streams/streamed_body.hpp"
#include "frontends/url_text.hpp"

namespace bulwark::rest {

namespace {

/// Some clients send an empty JSON value when they have nothing to send.
void require_no_body(std::string body) {
  std::erase_if(body, [](unsigned char byte) { return std::isspace(byte) != 0; });
  if (!body.empty() && body != "{}" && body != "null")
    throw json_mismatch{"body", "this route takes its fields from the path and the query; send no body"};
}

/// Handles the requests of one endpoint on one node.
struct endpoint_runner : std::enable_shared_from_this<endpoint_runner> {
  later<http_answer> call_handler(const request& call) const try { return handler(call); } catch (...) {
    return fronts::answer_for_exception();
  }

  /// The handler runs only when the future is started, which it is not if a response is stored for the
  /// request.
  later<http_answer> respond(request bound) const {
    if (needs_identity && bound.identity.empty())
      return detail::internal_error(
          "this route needs the caller's identity, but the frontend has no authentication");
    if (refuses_body) require_no_body(bound.raw_body);
    bind_fields(sources, bound);
    const auto call = std::make_shared<const request>(std::move(bound));
    // The last step keeps the request alive, so that a handler's callbacks may refer to it.
    return later<done>{done{}}
        .then([self = shared_from_this(), call] { return self->call_handler(*call); })
        .then([self = shared_from_this(), call](http_answer answer) {
          return self->complete(std::move(answer));
        });
  }

  http_answer complete(http_answer answer) const {
    if (answer.status == 0) answer.status = status;
    if (const auto sink = answer.sink) {
      const auto finish = [sink, self = shared_from_this()](std::string piece) {
        return sink->finish(std::move(piece)).then([self](http_answer last) {
          return self->complete(std::move(last));
        });
      };
      answer.sink =
          std::make_shared<const fronts::body_sink>(fronts::body_sink{sink->write, finish, sink->abandon});
    }
    if (answer.stream && !subprotocols.empty()) {
      auto source = std::make_shared<fronts::stream_source>(*answer.stream);
      source->subprotocols = subprotocols;
      answer.stream = std::move(source);
    }
    return answer;
  }

  endpoint::handler handler;
  field_sources sources;
  unsigned status = 200;
  bool needs_identity = false;
  bool refuses_body = false;
  std::vector<std::string> subprotocols;
};

later<bool> check_all(const std::vector<std::function<later<bool>(const request&)>>& conditions,
                      request checked) {
  const auto call = std::make_shared<const request>(std::move(checked));
  later<bool> result{true};
  for (const auto& condition : conditions)
    result = result.then(
        [condition, call](bool is_allowed) { return is_allowed ? condition(*call) : later<bool>{false}; });
  return result.then([call](bool is_allowed) { return is_allowed; });
}

/// With two placeholders in one segment, different values could give the same text.
void require_separate_placeholders(std::string_view pattern) {
  while (!pattern.empty()) {
    const auto segment = fronts::take_until(pattern, '/');
    const auto placeholders = std::ranges::count(segment, '{');
    if (placeholders > 1 || placeholders != std::ranges::count(segment, '}'))
      throw std::invalid_argument{"expected at most one {placeholder} between two slashes"};
  }
}

http_route parse_pattern(std::string_view pattern) {
  http_route route{.method = std::string{fronts::take_until(pattern, ' ')}, .path = std::string{pattern}};
  const auto is_capital = [](char letter) { return letter >= 'A' && letter <= 'Z'; };
  if (route.method.empty() || !std::ranges::all_of(route.method, is_capital) || !pattern.starts_with('/') ||
      pattern.find_first_of(" ?#") != std::string_view::npos)
    throw std::invalid_argument{"expected a method and a path, as in \"GET /orders/{id}\""};
  require_separate_placeholders(pattern);
  return route;
}

}  // namespace

std::string request::expand(std::string_view pattern) const {
  require_separate_placeholders(pattern);
  const bool is_single = pattern.starts_with('{') && pattern.find('}') + 1 == pattern.size();
  std::string text{fronts::take_until(pattern, '{')};
  while (!pattern.empty()) {
    const std::string name{fronts::take_until(pattern, '}')};
    const auto& value = name == "identity" ? identity : path.at(name);
    if (!is_single && value.contains('/')) throw json_mismatch{name, "it must not contain a slash"};
    text.append(value).append(fronts::take_until(pattern, '{'));
  }
  return text;
}

endpoint endpoint::status(unsigned code) const {
  auto copy = *this;
  copy.status_ = code;
  return copy;
}

endpoint endpoint::anonymous() const {
  auto copy = *this;
  copy.is_anonymous_ = true;
  return copy;
}

endpoint endpoint::deduplicates() const {
  auto copy = *this;
  copy.deduplicates_ = true;
  return copy;
}

endpoint endpoint::body_bytes_max(std::size_t bytes) const {
  auto copy = *this;
  copy.body_bytes_max_ = bytes;
  return copy;
}

endpoint endpoint::with_policy(const call_policy& policy, route_policy::caller_function caller_of) const {
  auto copy = *this;
  copy.policies_.push_back({policy, std::move(caller_of)});
  return copy;
}

endpoint endpoint::subprotocols(std::vector<std::string> names) const {
  auto copy = *this;
  copy.subprotocols_ = std::move(names);
  return copy;
}

endpoint endpoint::allow_if(std::function<later<bool>(const request&)> is_allowed) const {
  auto copy = *this;
  copy.conditions_.push_back(std::move(is_allowed));
  return copy;
}

endpoint endpoint::with_source(const std::string& field, http_parameter source) const {
  auto copy = *this;
  copy.sources_[field] = std::move(source);
  return copy;
}

endpoint endpoint::identity_in(const std::string& field) const {
  return with_source(field, {field, "identity", {}});
}

endpoint endpoint::header_in(const std::string& field, const std::string& header) const {
  return with_source(field, {header, "header", {}});
}

endpoint endpoint::query(const std::string& field) const { return with_source(field, {field, "query", {}}); }

void endpoint::check_placeholders(const http_route& route, const field_sources& sources) const {
  require_separate_placeholders(definition_.receiver.value_or(""));
  const auto in_path = fronts::placeholders_in(route.path);
  const auto in_receiver = fronts::placeholders_in(definition_.receiver.value_or(""));
  for (const auto& name : in_receiver)
    if (name != "identity" && !std::ranges::contains(in_path, name))
      throw std::invalid_argument{"its path lacks {" + name + '}'};
  for (const auto& name : in_path) {
    if (name == "identity" || std::ranges::count(in_path, name) > 1)
      throw std::invalid_argument{"{" + name + "} is reserved or occurs twice; rename it"};
    if (definition_.receiver && conditions_.empty() && !sources.contains(name) &&
        std::ranges::count(in_receiver, name) + std::ranges::count(definition_.path_names, name) == 0)
      throw std::invalid_argument{"its message has no field for {" + name + '}'};
  }
}

std::vector<http_route> endpoint::operator()(const services& names) const try {
  auto route = parse_pattern(definition_.pattern);
  if (status_ < 200 || status_ > 399) throw std::invalid_argument{"its status must be 200 to 399"};
  route.query_names = definition_.query_names;
  describe_number_parameters(route);
  if (!std::ranges::all_of(subprotocols_, detail::is_http_token))
    throw std::invalid_argument{"the name of a subprotocol is empty or has an invalid character"};
  json_value message_schema;
  if (definition_.message_schema) message_schema = definition_.message_schema();
  const auto runner = std::make_shared<endpoint_runner>();
  runner->sources = plan_binding(sources_, message_schema, route);
  check_placeholders(route, runner->sources);
  runner->handler = definition_.make_handler(names);

  runner->status = route.status = status_;
  runner->subprotocols = subprotocols_;
  runner->refuses_body =
      (definition_.message_schema || definition_.receiver) && route.request_schema.is.index() == 0;
  route.access = {.resource = definition_.resource, .key_pattern = definition_.receiver.value_or("")};
  for (const auto& [field, source] : sources_)
    if (source.location == "identity") route.access.identity_fields.push_back(field);
  runner->needs_identity =
      route.access.key_pattern.contains("{identity}") || !route.access.identity_fields.empty();
  if (runner->needs_identity && is_anonymous_)
    throw std::invalid_argument{"it is anonymous, but uses the caller's identity"};
  route.answer_schema = definition_.answer_schema();
  route.media_type = definition_.media_type;
  route.takes_idempotency_key = deduplicates_;
  route.body_bytes_max = body_bytes_max_ != 0 ? body_bytes_max_ : definition_.streamed_bytes_max;
  route.streams_body = definition_.streamed_bytes_max != 0;
  route.policies = policies_;
  route.is_anonymous = is_anonymous_;
  route.accepts_any_query = !definition_.message_schema;
  if (!conditions_.empty())
    route.authorize = [conditions = conditions_, names](const http_call& call) {
      return check_all(conditions, {call, names});
    };
  route.respond = [runner, names](const http_call& call) { return runner->respond({call, names}); };
  return {std::move(route)};
} catch (const std::invalid_argument& problem) {
  throw std::invalid_argument{"the route \"" + definition_.pattern + "\" is invalid: " + problem.what()};
}

}  // namespace bulwark::rest
