// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <string_view>
#include <utility>

#include "bulwark/parts/http_routes.hpp"

namespace bulwark {
namespace {

const json_value* find_json_member(const json_value& object, std::string_view name) {
  if (const auto* members = std::get_if<json_value::object>(&object.is))
    for (const auto& member : *members)
      if (member.name == name) return &member.value;
  return nullptr;
}

// NOLINTNEXTLINE(misc-no-recursion): The recursion is only as deep as the schema.
void drop_unknown_fields(json_value& value, const json_value* schema) {
  if (!schema) return;
  if (auto* elements = std::get_if<json_value::list>(&value.is))
    for (auto& element : *elements) drop_unknown_fields(element, find_json_member(*schema, "items"));
  auto* members = std::get_if<json_value::object>(&value.is);
  if (!members) return;
  if (const auto* fields = find_json_member(*schema, "properties")) {
    std::erase_if(*members,
                  [&](const json_member& member) { return !find_json_member(*fields, member.name); });
    for (auto& member : *members) drop_unknown_fields(member.value, find_json_member(*fields, member.name));
  } else {
    for (auto& entry : *members)
      drop_unknown_fields(entry.value, find_json_member(*schema, "additionalProperties"));
  }
}

}  // namespace

http_route ignoring_unknown_fields(http_route route) {
  route.call = [strict = std::move(route.call), schema = route.request_schema](http_call call) {
    drop_unknown_fields(call.body, &schema);
    return strict(call);
  };
  return route;
}

}  // namespace bulwark
