// SPDX-License-Identifier: BSD-3-Clause
#include "offer_scopes.hpp"

#include <boost/algorithm/string/join.hpp>
#include <set>

#include "bulwark/parts/rest_endpoint.hpp"
#include "frontends/url_text.hpp"
#include "path_pattern.hpp"

namespace bulwark::fronts {

namespace {

constexpr std::size_t scope_digits = 32;

/// Holds what the REST routes of one resource tie to the caller.
struct ownership_rules {
  [[nodiscard]] bool allow(const http_call& call) const {
    if (forbids_slashes && call.identity.contains('/')) return false;
    const auto names_another_user = [&](const std::string& field) {
      const auto* value = detail::find_member(call.body, field);
      return value && detail::key_text_of(*value) != call.identity;
    };
    const auto is_own = [&](const std::string& pattern) {
      return is_key_of(call.identity, call.key, pattern);
    };
    return std::ranges::none_of(fields, names_another_user) &&
           (key_patterns.empty() || std::ranges::any_of(key_patterns, is_own));
  }

  std::set<std::string> key_patterns;
  std::set<std::string> fields;
  bool forbids_slashes = false;
};

/// Leaves out the rules that the route keeps by itself, or that the application has lifted.
ownership_rules rules_for(const http_route& route, ownership_rules rules) {
  const auto& access = route.access;
  const bool is_unscoped = access.scope == route_scope::unscoped && !route.authorize;
  // The user "ann/x" must not get the key that "{identity}/{key}" gives to "ann".
  rules.forbids_slashes =
      rules.key_patterns.size() > 1 && (is_unscoped || access.key_pattern == "{identity}");
  if (!is_unscoped) rules.key_patterns.clear();
  if (!is_unscoped && access.scope != route_scope::caller) rules.fields.clear();
  for (const auto& field : access.identity_fields) rules.fields.erase(field);
  return rules;
}

}  // namespace

std::string scope_prefix(const std::string& scope) {
  return rest::token_digest(scope).substr(0, scope_digits) + '-';
}

bool has_scope_prefix(std::string_view id) {
  return id.find_first_not_of("0123456789abcdef") == scope_digits && id[scope_digits] == '-';
}

bool is_key_of(const std::string& identity, const std::string& key, const std::string& key_pattern) {
  if (key_pattern == "{identity}") return key == identity;
  url_path segments{{}};
  for (const char character : key) {
    if (character == '/') {
      segments.emplace_back();
    } else {
      segments.back().text += character;
    }
  }
  const path_pattern pattern{'/' + key_pattern};
  return pattern.matches(segments) && pattern.values_in(segments)["identity"] == identity;
}

void share_ownership_rules(std::vector<http_route>& routes) {
  std::map<std::string, ownership_rules> by_resource;
  for (const auto& route : routes) {
    const auto& access = route.access;
    if (access.key_pattern.contains("{identity}"))
      by_resource[access.resource].key_patterns.insert(access.key_pattern);
    for (const auto& field : access.identity_fields) by_resource[access.resource].fields.insert(field);
  }
  for (auto& route : routes) {
    if (route.access.resource.empty()) continue;
    const auto rules = rules_for(route, by_resource[route.access.resource]);
    if (rules.key_patterns.empty() && rules.fields.empty() && !rules.forbids_slashes) continue;
    route.authorize = [rules, own_check = std::move(route.authorize)](const http_call& call) -> later<bool> {
      if (!rules.allow(call)) return false;
      return own_check ? own_check(call) : later<bool>{true};
    };
  }
}

std::string describe_unscoped_offers(const std::vector<http_route>& routes) {
  std::set<std::string> offers;
  for (const auto& route : routes)
    if (route.access.scope == route_scope::unscoped && !route.authorize) offers.insert(route.access.resource);
  if (offers.empty()) return {};
  return "every authenticated user can call the unscoped offers " + boost::join(offers, ", ") +
         "; add for_caller(), allow_if() or for_all_callers() to each";
}

}  // namespace bulwark::fronts
