// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <typeindex>
#include <vector>

#include "bulwark/actors/core/name_of_type.hpp"
#include "bulwark/actors/core/schema_builder.hpp"
#include "bulwark/actors/object_codec.hpp"

/// Derives the schema of a type from its `inspect`.
namespace bulwark {

namespace detail {

template <class T>
concept unique_map = requires(T& entries, typename T::key_type key) {
  entries.at(key);
};

/// Types with the same layout but another meaning get different labels. Labels are stored, so they must never
/// change.
template <class T, char Kind>
std::string type_label() {
  if constexpr (std::is_enum_v<T>) {
    return type_label<std::underlying_type_t<T>, Kind>();
  } else if constexpr (std::is_same_v<T, bool>) {
    return "bool";
  } else if constexpr (std::is_same_v<T, char>) {
    return "char";
  } else if constexpr (std::is_floating_point_v<T>) {
    return "float" + std::to_string(8 * sizeof(T));
  } else if constexpr (std::is_integral_v<T>) {
    return (std::is_signed_v<T> ? "int" : "uint") + std::to_string(8 * sizeof(T));
  } else if constexpr (time_span<T>::value) {
    return type_label<typename T::rep, Kind>() + " times " + std::to_string(T::period::num) + '/' +
           std::to_string(T::period::den) + " s";
  } else if constexpr (Kind == '(') {
    return std::string{short_name_of_type<T>()};
  } else if constexpr (Kind == '[' && unique_map<T>) {
    return "map";
  } else if constexpr (Kind == '[' && requires { typename T::key_type; }) {
    return "set";
  } else {
    switch (Kind) {
      case '[': return "list";
      case '{': return "array";
      case '<': return "tuple";
      case 'b': return "list of bool";
      case 'x': return "opaque";
      default: return "string";
    }
  }
}

// NOLINTBEGIN(misc-no-recursion): as deep as the type; one that contains itself ends there

/// Builds a schema by visiting a default-constructed value.
class form_teller : public field_visitor<form_teller, false> {
 public:
  template <class T>
  bool take(T& field) {
    tell(field, true);
    return true;
  }

  template <class T>
  void tell(T& value, bool is_field = false) {
    constexpr char kind = kind_of<form_teller, T>();
    std::size_t count = 0;
    if constexpr (kind == '{') count = std::size(value);
    if constexpr (kind == '(') {
      for (std::size_t up = 0; up < enclosing_.size(); ++up)
        if (enclosing_[enclosing_.size() - 1 - up] == typeid(T)) return schema.add_recursion(up);
    }
    schema.begin(kind, type_label<T, kind>(), count);
    visit_parts<kind>(value);
    if (std::string bytes;
        is_field && !schema.is_opaque() && form_writer{bytes, nullptr}.follow(value, nullptr))
      schema.set_default(std::move(bytes));
    schema.end();
  }

  schema_builder schema;

 private:
  template <char Kind, class T>
  void visit_parts(T& value) {
    if constexpr (Kind == '(') {
      enclosing_.emplace_back(typeid(T));
      take_fields_of(value);
      if constexpr (requires { schema.undo_renames(T::original_field_names); })
        schema.undo_renames(T::original_field_names);
      enclosing_.pop_back();
    } else if constexpr (Kind == '<') {
      std::apply([this](auto&... parts) { (this->tell(unlocked(parts)), ...); }, value);
    } else if constexpr (Kind == '{') {
      tell(value[0]);
    } else if constexpr (Kind == '[') {
      std::remove_const_t<typename T::value_type> element{};
      tell(element);
    }
  }

  std::vector<std::type_index> enclosing_;
};

// NOLINTEND(misc-no-recursion)

}  // namespace detail

/// This is true if T is serializable and not opaque, so that another release of the program can read its
/// parts.
template <class T>
inline constexpr bool has_form = detail::kind_of<detail::form_teller, T>() != 'x';

/// Returns the schema that a T has in this program.
template <class T>
const form_ptr& form_of() {
  static const form_ptr form = [] {
    detail::form_teller visitor;
    T value{};
    visitor.tell(value);
    return visitor.schema.finish();
  }();
  return form;
}

}  // namespace bulwark
