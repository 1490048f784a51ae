// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <array>
#include <set>

#include "bulwark/parts/rest_data.hpp"
#include "keyed/declared_data.hpp"

namespace bulwark::rest {

namespace {

using detail::key_comparison;

constexpr std::array<std::pair<std::string_view, key_comparison>, 5> comparison_suffixes{
    {{"", key_comparison::equal},
     {".at_least", key_comparison::at_least},
     {".above", key_comparison::above},
     {".at_most", key_comparison::at_most},
     {".below", key_comparison::below}}};

/// All values are strings here, because the query reads them by the types of their fields.
json_value query_parameters(const internal::query_route& route) {
  json_value::object parameters;
  for (const auto& field : route.fields.fields) {
    const auto located = consensus::keys::resolve_field(*route.state, field);
    for (const auto& [suffix, compares] : comparison_suffixes)
      parameters.push_back({field.name + std::string{suffix}, json_schema<std::string>()});
    if (std::ranges::contains(located.steps, consensus::keys::step_kind::optional,
                              &consensus::keys::field_step::kind))
      parameters.push_back({field.name + ".is_null", json_schema<bool>()});
  }
  if (route.respond)
    parameters.insert(parameters.end(), {{"order_by", json_schema<std::string>()},
                                         {"descending", json_schema<bool>()},
                                         {"limit", json_schema<std::uint32_t>()},
                                         {"after", json_schema<std::string>()}});
  std::set<std::string> names;
  for (const auto& parameter : parameters)
    if (!names.insert(parameter.name).second)
      throw std::invalid_argument{"it has the parameter \"" + parameter.name + "\" twice"};
  return detail::schema_with("object",
                             {{"properties", {std::move(parameters)}}, {"additionalProperties", {false}}});
}

template <class T>
std::optional<T> parameter_of(const request& call, const std::string& name) {
  const auto* const value = detail::find_member(call.body, name);
  if (!value) return std::nullopt;
  return detail::from_json_within<T>(name, *value);
}

detail::untyped_query query_of(const internal::query_route& route, const request& call) {
  detail::untyped_query wanted;
  const auto& fields = route.fields.fields;
  for (const auto& field : fields) {
    for (const auto& [suffix, compares] : comparison_suffixes)
      if (auto text = parameter_of<std::string>(call, field.name + std::string{suffix}))
        wanted.conditions.push_back({field, compares, {}, std::move(text)});
    const auto is_null = parameter_of<bool>(call, field.name + ".is_null");
    if (is_null == false)
      throw json_mismatch{field.name + ".is_null", "expected true; a range leaves out the nulls"};
    if (is_null) wanted.conditions.push_back({field});
  }
  if (!route.respond) return wanted;
  if (const auto name = parameter_of<std::string>(call, "order_by")) {
    const auto found = std::ranges::find(fields, *name, &consensus::field_reference::name);
    if (found == fields.end()) throw json_mismatch{"order_by", "this route has no such field"};
    wanted.order = *found;
  }
  if (wanted.conditions.empty() && !wanted.order && !fields.empty()) wanted.order = fields.front();
  wanted.is_descending = parameter_of<bool>(call, "descending").value_or(false);
  wanted.limit = parameter_of<std::uint32_t>(call, "limit").value_or(wanted.limit);
  wanted.after = parameter_of<std::string>(call, "after").value_or("");
  return wanted;
}

}  // namespace

endpoint internal::make_query(const query_route& route) {
  const auto run = [route](const request& call) {
    const auto wanted = query_of(route, call);
    if (route.respond)
      return route.respond(detail::find_packed(call.names, route.service, wanted), call.style);
    return respond_with(detail::count_matches(call.names, route.service, wanted), call.style);
  };
  const auto make_handler = [route, run](const services& names) -> endpoint::handler {
    if (!route.pattern.starts_with("GET ")) throw std::invalid_argument{"a query needs the method GET"};
    static_cast<void>(consensus::keys::find_service_table(names, route.service));
    return run;
  };
  // With a receiver, each placeholder of the path must be one of the fields.
  return endpoint{
      {route.pattern, [route] { return query_parameters(route); }, route.answer_schema, make_handler, ""}};
}

}  // namespace bulwark::rest
