// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/core/schema_builder.hpp"

#include <algorithm>
#include <utility>

#include "bulwark/actors/core/invariant.hpp"
#include "bulwark/actors/core/plain_bytes.hpp"

namespace bulwark {
namespace {

constexpr std::size_t default_bytes_max = 4096;

/// Removes the next identifier from `text`, with the punctuation before it.
std::string_view take_identifier(std::string_view& text) {
  constexpr std::string_view punctuation = " ,=()";
  text.remove_prefix(std::min(text.find_first_not_of(punctuation), text.size()));
  const auto identifier = text.substr(0, text.find_first_of(punctuation));
  text.remove_prefix(identifier.size());
  return identifier;
}

}  // namespace

void schema_builder::begin(char kind, std::string_view type, std::size_t count) {
  if (!open_.empty()) open_.back().children.push_back(labels_.size());
  open_.push_back({labels_.size(), form_.size()});
  labels_.push_back({.type = std::string{type}});
  form_ += kind;
  if (kind == '{') form_ += std::to_string(count) + ':';
}

void schema_builder::end() {
  constexpr std::string_view opening = "(<[{", closing = ")>]}";
  const auto& part = open_.back();
  if (const auto bracket = opening.find(form_[part.offset]); bracket != std::string_view::npos)
    form_ += closing[bracket];
  if (part.names.size() == part.children.size())
    for (std::size_t index = 0; index < part.names.size(); ++index)
      labels_[part.children[index]].field = part.names[index];
  open_.pop_back();
}

void schema_builder::add_recursion(std::size_t levels_up) {
  form_ += '^';
  form_ += std::to_string(levels_up);
}

void schema_builder::add(const object_form& schema) {
  form_ += schema.text();
  labels_.push_back({.encoded = std::string{schema.labels()}});
}

void schema_builder::name_fields(std::string_view (*name_of)(std::size_t)) {
  for (std::size_t index = 0; !name_of(index).empty(); ++index) open_.back().names.push_back(name_of(index));
}

void schema_builder::name_fields(std::string_view macro_arguments) {
  while (!macro_arguments.empty())
    if (take_identifier(macro_arguments) == "BULWARK_FIELD")
      open_.back().names.push_back(take_identifier(macro_arguments));
}

void schema_builder::undo_renames(std::string_view renames) {
  for (auto& name : open_.back().names)
    for (auto rest = renames; !rest.empty();) {
      const auto current = take_identifier(rest);
      const auto original = take_identifier(rest);
      if (current != name) continue;
      name = original;
      break;
    }
}

bool schema_builder::is_opaque() const { return form_.find('x', open_.back().offset) != std::string::npos; }

void schema_builder::set_default(std::string bytes) {
  if (bytes.size() <= default_bytes_max) labels_[open_.back().label].default_bytes = std::move(bytes);
}

form_ptr schema_builder::finish() const {
  std::string text(1, schema_mark);
  plain_bytes::put(text, form_);
  for (const auto& part : labels_) {
    text += part.encoded;
    if (!part.encoded.empty()) continue;
    plain_bytes::put(text, part.field);
    plain_bytes::put(text, part.type);
    plain_bytes::put(text, part.default_bytes.has_value());
    if (part.default_bytes) plain_bytes::put(text, *part.default_bytes);
  }
  auto schema = object_form::parse(text);
  BULWARK_INVARIANT(schema != nullptr);
  return schema;
}

}  // namespace bulwark
