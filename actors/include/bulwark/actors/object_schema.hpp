// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <typeindex>
#include <vector>

#include "bulwark/actors/core/enum_table.hpp"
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

template <class T>
concept time_of_day = std::is_same_v<T, std::chrono::sys_time<typename T::duration>>;

/// Types with the same layout but another meaning get different labels. Labels are stored, so they must never
/// change.
template <class T, char Kind>
std::string type_label() {
  if constexpr (named_enum<T>) {
    return type_label<std::underlying_type_t<T>, Kind>() + enum_annotation(enum_table_of<T>());
  } else if constexpr (time_of_day<T>) {
    return type_label<typename T::duration, Kind>() + ":time";
  } else if constexpr (is_optional<T> && Kind == '[') {
    return "optional";
  } else if constexpr (std::is_enum_v<T>) {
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

/// Returns the name of a variant's alternative in schemas and JSON.
template <class T>
std::string_view alternative_name() {
  if constexpr (std::is_same_v<T, std::monostate>) {
    return "none";
  } else if constexpr (requires { *&T::stable_name; }) {
    return T::stable_name;
  } else if constexpr (time_span<T>::value) {
    return time_of_day<T> ? "time" : "duration";
  } else if constexpr (std::is_enum_v<T>) {
    return short_name_of_type<T>();
  } else {
    static const auto label = type_label<T, kind_of<form_writer, T>()>();
    // Compilers differ in how they spell template arguments.
    return std::string_view{label}.substr(0, label.find('<'));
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
    if constexpr (kind == '(' && !sum_type<form_teller, T>) {
      for (std::size_t up = 0; up < enclosing_.size(); ++up)
        if (enclosing_[enclosing_.size() - 1 - up] == typeid(T)) return schema.add_recursion(up);
    }
    if constexpr (sum_type<form_teller, T> && is_variant<T>)
      schema.begin(kind, variant_label);
    else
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
    if constexpr (sum_type<form_teller, T> && is_variant<T>) {
      enclosing_.emplace_back(typeid(T));
      for_each_alternative<T>(
          [this](auto index) { this->tell_alternative<std::variant_alternative_t<index, T>>(); });
      enclosing_.pop_back();
    } else if constexpr (Kind == '(') {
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

  template <class T>
  void tell_alternative() {
    schema.name_next_field(alternative_name<T>());
    schema.begin('[', "optional");
    if constexpr (std::is_same_v<T, std::monostate>) {
      schema.begin('<', "none");
      schema.end();
    } else {
      T alternative{};
      tell(alternative);
    }
    schema.set_default(std::string(1, '\0'));
    schema.end();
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
