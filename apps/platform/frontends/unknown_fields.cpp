// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <string_view>
#include <utility>

#include "unknown_fields.hpp"

namespace bulwark {
namespace {

using detail::find_member;

/// Returns the schema of what an optional or a variant holds, or `schema` itself for other types.
const json_value* schema_of_content(const json_value& value, const json_value& schema) {
  const auto* choices = find_member(schema, "anyOf");
  const bool is_variant = choices == nullptr;
  if (is_variant) choices = find_member(schema, "oneOf");
  if (!choices || !std::holds_alternative<json_value::list>(choices->is)) return &schema;
  const auto text_at = [](const json_value* object, std::initializer_list<const char*> path) {
    for (const auto* name : path)
      if (object) object = find_member(*object, name);
    return object ? std::get_if<std::string>(&object->is) : nullptr;
  };
  const auto* tag = text_at(&value, {"type"});
  for (const auto& choice : std::get<json_value::list>(choices->is)) {
    if (!is_variant) return schema_of_content(value, choice);
    const auto* name = text_at(&choice, {"properties", "type", "const"});
    if (tag && name && *tag == *name) return &choice;
  }
  return &schema;
}

}  // namespace

// NOLINTNEXTLINE(misc-no-recursion): The recursion is only as deep as the schema.
void drop_unknown_fields(json_value& value, const json_value* schema) {
  if (!schema) return;
  schema = schema_of_content(value, *schema);
  if (auto* elements = std::get_if<json_value::list>(&value.is))
    for (auto& element : *elements) drop_unknown_fields(element, find_member(*schema, "items"));
  auto* members = std::get_if<json_value::object>(&value.is);
  if (!members) return;
  if (const auto* fields = find_member(*schema, "properties")) {
    std::erase_if(*members, [&](const json_member& member) { return !find_member(*fields, member.name); });
    for (auto& member : *members) drop_unknown_fields(member.value, find_member(*fields, member.name));
  } else {
    for (auto& entry : *members)
      drop_unknown_fields(entry.value, find_member(*schema, "additionalProperties"));
  }
}

}  // namespace bulwark
