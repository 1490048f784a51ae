// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/core/schema_changes.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "bulwark/actors/core/enum_table.hpp"
#include "bulwark/actors/core/plain_bytes.hpp"
#include "same_layout.hpp"

// NOLINTBEGIN(misc-no-recursion): parse() and pass_over() limit the depth of schemas and values

namespace bulwark {
namespace {

/// Removes the annotation of an enum or a time point from a label.
std::string_view base_type(const form_part& part) {
  return part.kind == '(' ? part.type : part.type.substr(0, part.type.find(':'));
}

/// Finds an enumerator that has another value, or whose value has none of its names, in the other release.
std::string find_changed_enumerator(const form_part& other, const form_part& own) {
  const auto theirs = detail::enum_table_in(other.type), ours = detail::enum_table_in(own.type);
  std::set<std::int64_t> agreed_values;
  for (const auto& [name, value] : ours) {
    const auto same = std::ranges::find(theirs, name, &detail::enum_entry::name);
    if (same == theirs.end()) continue;
    if (same->value != value) return std::string{name};
    agreed_values.insert(value);
  }
  for (const auto& [name, value] : ours)
    if (!agreed_values.contains(value) && std::ranges::contains(theirs, value, &detail::enum_entry::value))
      return std::string{name};
  return {};
}

std::string describe_type(const form_part& part) {
  if (part.type.empty()) return "the layout " + std::string{part.text};
  std::string text{base_type(part)};
  if (part.kind == '{') text += " of " + std::to_string(part.count);
  if (part.kind == '<') text += " of " + std::to_string(part.parts.size());
  return text;
}

class schema_comparison {
 public:
  std::string compare(const form_part& other, const form_part& own, const std::string& place) {
    if (replaces_opaque(own, other)) return {};
    if (!have_same_type(other, own))
      return place + " is " + describe_type(own) + " in this program, but " + describe_type(other) +
             " in another release";
    if (const auto name = find_changed_enumerator(other, own); !name.empty())
      return "the enumerator " + name + " of " + place + " has another value or name in another release";
    if (!visited_.emplace(&other, &own).second) return {};
    for (std::size_t index = 0; index < std::min(other.parts.size(), own.parts.size()); ++index) {
      const auto &theirs = *other.parts[index], &ours = *own.parts[index];
      auto inner_place = place;
      if (own.kind == '(') {
        inner_place = field_label(own, index);
        if (!theirs.field.empty() && !ours.field.empty() && theirs.field != ours.field)
          return inner_place + " is at the position that " + field_label(other, index) +
                 " has in another release";
        if (has_moved(theirs, ours, own))
          return describe_type(ours) + " is at the position that " + describe_type(theirs) +
                 " has in another release";
      }
      if (auto conflict = compare(theirs, ours, inner_place); !conflict.empty()) return conflict;
    }
    return {};
  }

 private:
  static bool have_same_type(const form_part& other, const form_part& own) {
    if (other.kind != own.kind || other.count != own.count) return false;
    if (own.kind == '(') return true;  // Structs may be renamed.
    return other.parts.size() == own.parts.size() &&
           (other.type.empty() || own.type.empty() || base_type(other) == base_type(own));
  }

  /// The commands of a replicated state have no field names, so only their type names show a new order.
  static bool has_moved(const form_part& theirs, const form_part& ours, const form_part& parent) {
    if (!ours.field.empty() || theirs.kind != '(' || theirs.type.empty() || theirs.type == ours.type)
      return false;
    return std::ranges::contains(parent.parts, theirs.type, &form_part::type);
  }

  std::set<std::pair<const form_part*, const form_part*>> visited_;
};

bool is_repeated(const form_part& part) { return part.kind == '[' || part.kind == '{'; }

const form_part& child_schema(const form_part& part, std::size_t index) {
  return *part.parts[is_repeated(part) ? 0 : index];
}

void project(const form_part& newer, std::string_view bytes, const form_part& older,
             projected_value& result) {
  if (have_same_layout(newer, older)) {
    result.bytes += bytes;
    return;
  }
  if (newer.kind != older.kind) {
    result.lost_field = result.problem =
        "an optional or a variant that an earlier release encodes differently";
    return;
  }
  const auto children = split_value(newer, bytes);
  if (newer.kind == '[') plain_bytes::put_length(result.bytes, children.size());
  for (std::size_t index = 0; index < children.size(); ++index) {
    if (newer.type == variant_label && index >= older.parts.size() &&
        !is_default_value(*newer.parts[index], children[index]))
      result.problem = unknown_alternative_problem(newer, index);
    if (is_repeated(newer) || index < older.parts.size())
      project(child_schema(newer, index), children[index], child_schema(older, index), result);
    else if (result.lost_field.empty() && !is_default_value(*newer.parts[index], children[index]))
      result.lost_field = field_label(newer, index);
  }
}

/// Holds nothing for an element that the older program has added.
using original_value = std::optional<std::string_view>;

[[noreturn]] void refuse_to_lose(const std::string& field) {
  throw schema_error{"this change could lose " + field + ", which only a newer release knows"};
}

/// Finds the original of each element of a changed container.
std::vector<original_value> match_elements(const form_part& newer, std::string_view original,
                                           const form_part& older,
                                           const std::vector<std::string_view>& changed) {
  const auto &new_element = *newer.parts.front(), &old_element = *older.parts.front();
  const auto originals = split_value(newer, original);
  std::vector<original_value> matches(changed.size());
  if (older.type == "optional" && changed.size() == 1 && originals.size() == 1) return {originals.front()};
  if (older.type == "map" && have_same_layout(*new_element.parts.front(), *old_element.parts.front())) {
    std::map<std::string_view, original_value> by_key;
    for (const auto entry : originals) by_key[split_value(new_element, entry).front()] = entry;
    for (std::size_t index = 0; index < changed.size(); ++index)
      matches[index] = by_key[split_value(old_element, changed[index]).front()];
    return matches;
  }
  for (std::size_t index = 0; index < originals.size() && !changed.empty(); ++index) {
    projected_value known;
    project(new_element, originals[index], old_element, known);
    if (known.lost_field.empty()) continue;
    if (changed.size() < originals.size() || changed[index] != known.bytes) refuse_to_lose(known.lost_field);
    matches[index] = originals[index];
  }
  return matches;
}

void merge(const form_part& newer, original_value original, const form_part& older, std::string_view changed,
           std::string& out) {
  if (have_same_layout(newer, older)) {
    out += changed;
    return;
  }
  const auto children = split_value(older, changed);
  std::vector<original_value> originals(is_repeated(newer) ? children.size() : newer.parts.size());
  if (original && is_repeated(newer))
    originals = match_elements(newer, *original, older, children);
  else if (original)
    std::ranges::copy(split_value(newer, *original), originals.begin());
  if (newer.kind == '[') plain_bytes::put_length(out, children.size());
  for (std::size_t index = 0; index < originals.size(); ++index) {
    const auto& schema = child_schema(newer, index);
    if (index < children.size())
      merge(schema, originals[index], child_schema(older, index), children[index], out);
    else if (originals[index])
      out += *originals[index];
    else if (schema.default_bytes)
      out += *schema.default_bytes;
    else
      refuse_to_lose(field_label(newer, index));
  }
}

bool is_complete_value(const form_part& schema, std::string_view bytes) {
  const auto extent = pass_over(schema, bytes);
  return extent.is_whole && extent.bytes == bytes.size();
}

}  // namespace

std::vector<std::string_view> split_value(const form_part& part, std::string_view bytes) {
  std::size_t count = part.parts.size();
  if (part.kind == '{') count = part.count;
  if (part.kind == '[') plain_bytes::take_length(bytes, count);
  std::vector<std::string_view> children;
  for (std::size_t index = 0; index < count; ++index) {
    children.push_back(bytes.substr(0, pass_over(child_schema(part, index), bytes).bytes));
    bytes.remove_prefix(children.back().size());
  }
  return children;
}

std::string unknown_alternative_problem(const form_part& variant, std::size_t index) {
  return "a variant holds the alternative \"" + std::string{variant.parts[index]->field} +
         "\", which only a newer release knows";
}

std::string field_label(const form_part& object, std::size_t index) {
  const std::string type{object.type.empty() ? "a struct" : object.type};
  const auto name = object.parts[index]->field;
  if (name.empty()) return "field " + std::to_string(index + 1) + " of " + type;
  return type + '.' + std::string{name};
}

std::string find_incompatibility(const form_part& other, const form_part& own) {
  const auto conflict = schema_comparison{}.compare(other, own, "the value");
  if (conflict.empty()) return {};
  return "incompatible schema change: " + conflict;
}

bool is_default_value(const form_part& field, std::string_view bytes) {
  if (field.default_bytes) return bytes == *field.default_bytes;
  return bytes.find_first_not_of('\0') == std::string_view::npos;
}

std::optional<projected_value> drop_new_fields(const form_part& newer, std::string_view bytes,
                                               const form_part& older) {
  if (!covers(newer, older) || !is_complete_value(newer, bytes)) return std::nullopt;
  projected_value result;
  project(newer, bytes, older, result);
  return result;
}

std::string restore_new_fields(const form_part& newer, std::string_view original, const form_part& older,
                               std::string_view changed) {
  if (!is_complete_value(older, changed)) refuse_to_lose("a field of " + describe_type(older));
  std::string merged;
  merge(newer, original, older, changed, merged);
  return merged;
}

}  // namespace bulwark

// NOLINTEND(misc-no-recursion)
