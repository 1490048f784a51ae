// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/parts/http_offer.hpp"

#include "bulwark/actors/error_marks.hpp"
#include "bulwark/actors/refuse.hpp"
#include "frontends/rest/field_binding.hpp"
#include "frontends/url_text.hpp"
#include "offer_scopes.hpp"

namespace bulwark {

namespace {

http_offer with_each_route(const http_offer& offer,
                           const std::function<void(http_route&, const services&)>& change) {
  return [offer, change](const services& names) {
    auto routes = offer(names);
    for (auto& route : routes) change(route, names);
    return routes;
  };
}

void mark_as_shared(http_route& route) {
  if (route.access.scope == route_scope::unscoped) route.access.scope = route_scope::shared;
}

/// Lets `prepare` change or reject each call that has an identity, before the route's handler sees it.
void prepare_calls(http_route& route, const std::function<caf::error(http_call&)>& prepare) {
  if (!route.call)
    throw std::invalid_argument{route.path +
                                " is not a generic offer; use {identity} or identity_in() on its REST route"};
  route.call = [handler = std::move(route.call), prepare](http_call call) -> later<json_value> {
    if (call.identity.empty())
      return detail::internal_error(
          "this route needs the caller's identity, but the frontend has no authentication");
    if (auto error = prepare(call)) return error;
    return handler(call);
  };
}

void scope_keys_to_caller(http_route& route, const services& names, const std::string& pattern) {
  const bool is_job =
      route.access.resource.starts_with("/jobs/");  // Its routes look at the scope themselves.
  if (!is_job && !route.path.contains("{key}"))
    throw std::invalid_argument{route.path + " has no key for for_caller(); use identity_in() or allow_if()"};
  auto placeholders = fronts::placeholders_in(pattern);
  const bool uses_key = std::erase(placeholders, "key") > 0;
  if (placeholders != std::vector<std::string>{"identity"})
    throw std::invalid_argument{"for_caller() got \"" + pattern +
                                "\"; expected {identity}, and optionally {key}"};
  static_cast<void>(
      rest::request{{.path = {{"key", ""}}}, names}.expand(pattern));  // This throws if it is invalid.
  route.access.scope = route_scope::caller;
  if (!is_job) route.access.key_pattern = pattern;
  prepare_calls(route, [=](http_call& call) -> caf::error {
    // A response shows the whole ID, so a client may send that back.
    if (is_job || fronts::is_key_of(call.identity, call.key, pattern)) return {};
    if (!uses_key) return refuse(403, "the caller is not allowed to use this key");
    auto own_key = rest::request{{.path = call.path, .identity = call.identity}, names}.expand(pattern);
    call.path["key"] = call.key = std::move(own_key);
    return {};
  });
}

/// Returns false if the route's message has no such field.
bool fill_with_identity(http_route& route, const std::string& field) {
  auto* keywords = std::get_if<json_value::object>(&route.request_schema.is);
  const auto* fields = detail::find_member(route.request_schema, "properties");
  const auto* schema = fields ? detail::find_member(*fields, field) : nullptr;
  if (!schema) return false;
  const rest::field_sources sources{{field, {field, "identity", *schema}}};
  prepare_calls(route, [sources](http_call& call) {
    rest::bind_fields(sources, call);
    return caf::error{};
  });
  auto& properties = std::ranges::find(*keywords, "properties", &json_member::name)->value;
  std::erase_if(std::get<json_value::object>(properties.is),
                [&](const json_member& member) { return member.name == field; });
  route.access.identity_fields.push_back(field);
  // Only the key could still name something of another user.
  if (!route.path.contains("{key}")) mark_as_shared(route);
  return true;
}

}  // namespace

http_offer http_offer::allow_if(const std::function<later<bool>(const rest::request&)>& is_allowed) const {
  return with_each_route(*this, [is_allowed](http_route& route, const services& names) {
    mark_as_shared(route);
    route.is_anonymous = false;
    route.authorize = [earlier = std::move(route.authorize), is_allowed, names](const http_call& call) {
      // The last step keeps the request alive, so that the function's callbacks may refer to it.
      const auto kept = std::make_shared<const rest::request>(rest::request{call, names});
      return (earlier ? earlier(call) : later<bool>{true})
          .then([kept, is_allowed](bool has_passed) {
            return has_passed ? is_allowed(*kept) : later<bool>{false};
          })
          .then([kept](bool has_passed) { return has_passed; });
    };
  });
}

http_offer http_offer::for_caller(const std::string& key) const {
  return with_each_route(
      *this, [key](http_route& route, const services& names) { scope_keys_to_caller(route, names, key); });
}

http_offer http_offer::for_all_callers() const {
  return with_each_route(*this, [](http_route& route, const services&) { mark_as_shared(route); });
}

http_offer http_offer::identity_in(const std::string& field) const {
  return [offer = *this, field](const services& names) {
    auto routes = offer(names);
    bool is_used = false;
    for (auto& route : routes) is_used = fill_with_identity(route, field) || is_used;
    if (!is_used)
      throw std::invalid_argument{"no message of the offer has the field \"" + field +
                                  "\" for identity_in()"};
    return routes;
  };
}

http_offer http_offer::with_policy(const call_policy& policy,
                                   const route_policy::caller_function& caller_of) const {
  return with_each_route(*this, [=](http_route& route, const services&) {
    route.policies.push_back({policy, caller_of});
  });
}

http_offer http_offer::body_bytes_max(std::size_t bytes) const {
  return with_each_route(*this,
                         [bytes](http_route& route, const services&) { route.body_bytes_max = bytes; });
}

}  // namespace bulwark
