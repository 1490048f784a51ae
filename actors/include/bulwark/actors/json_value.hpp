// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <limits>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "bulwark/actors/declared_messages.hpp"
#include "bulwark/actors/later.hpp"

/// Converts declared messages to and from JSON values, by field name. The frontends parse and print the text.
namespace bulwark {

struct json_member;

struct json_value {
  using list = std::vector<json_value>;
  using object = std::vector<json_member>;
  std::variant<std::monostate, bool, std::int64_t, std::uint64_t, double, std::string, list, object> is;
};

struct json_member {
  std::string name;
  json_value value;
};

/// Reports a JSON value that does not match the expected type.
class json_mismatch : public std::exception {
 public:
  explicit json_mismatch(std::string problem) : problem_{std::move(problem)}, text_{problem_} {}
  json_mismatch(std::string_view field, std::string problem) : json_mismatch{std::move(problem)} {
    within(field);
  }

  /// Prepends an enclosing field name or list index to the path.
  void within(std::string_view outer);
  /// Returns the path from the root value, such as "items[2].name". The root itself has an empty path.
  [[nodiscard]] const std::string& field() const noexcept { return field_; }
  [[nodiscard]] const char* what() const noexcept override { return text_.c_str(); }

 private:
  std::string problem_;
  std::string field_;
  std::string text_;
};

namespace detail {

template <class T>
concept text_map = std::is_same_v<typename T::key_type, std::string> && requires {
  typename T::mapped_type;
};

template <class T>
concept clearable_list = list_of_values<T> && requires(T list) {
  list.insert(list.end(), std::declval<typename T::value_type>());
};

template <class T>
concept plain_duration = std::is_same_v<T, std::chrono::duration<typename T::rep, typename T::period>>;

template <class Part>
const Part& expect_json(const json_value& json, const char* expected) {
  if (const auto* found = std::get_if<Part>(&json.is)) return *found;
  throw json_mismatch{std::string{"expected "} + expected};
}

/// Returns the integer in two's complement. Throws json_mismatch.
std::uint64_t whole_number_in(const json_value& json, std::int64_t min, std::uint64_t max);
double number_in(const json_value& json, double max);
[[noreturn]] void no_json_for(std::string_view type);
[[nodiscard]] json_value schema_with(const char* type, json_value::object keywords = {});

}  // namespace detail

// NOLINTBEGIN(misc-no-recursion): as deep as the value

/// Enums and durations become numbers, and maps with string keys become objects. Throws std::invalid_argument
/// for a type that has no JSON representation.
template <class T>
[[nodiscard]] json_value as_json(const T& value) {
  if constexpr (std::is_same_v<T, done>) {
    return {};
  } else if constexpr (std::is_same_v<T, bool> || std::is_same_v<T, std::string>) {
    return {value};
  } else if constexpr (std::is_enum_v<T>) {
    return as_json(static_cast<std::underlying_type_t<T>>(value));
  } else if constexpr (std::is_floating_point_v<T>) {
    return {static_cast<double>(value)};
  } else if constexpr (std::is_integral_v<T>) {
    return {std::conditional_t<std::is_signed_v<T>, std::int64_t, std::uint64_t>{value}};
  } else if constexpr (detail::plain_duration<T>) {
    return as_json(value.count());
  } else if constexpr (has_named_fields<T>) {
    json_value::object members;
    detail::with_fields(value, [&](const auto&... fields) {
      (members.push_back({std::string{detail::field_names<T>::of(members.size())}, as_json(fields)}), ...);
    });
    return {std::move(members)};
  } else if constexpr (detail::text_map<T>) {
    json_value::object members;
    for (const auto& [name, element] : value) members.push_back({name, as_json(element)});
    return {std::move(members)};
  } else if constexpr (detail::clearable_list<T>) {
    json_value::list elements;
    for (const auto& element : value) elements.push_back(as_json<typename T::value_type>(element));
    return {std::move(elements)};
  } else {
    detail::no_json_for(detail::name_of_type<T>());
  }
}

template <class T>
[[nodiscard]] T from_json(const json_value& json);

namespace detail {

template <class T>
T from_json_within(std::string_view field, const json_value& json) try {
  return from_json<T>(json);
} catch (json_mismatch& problem) {
  problem.within(field);
  throw;
}

template <class T>
void take_member(const json_member& member, T& object) {
  std::size_t index = 0;
  [[maybe_unused]] const auto assign_if_named = [&]<class Field>(Field& field) {
    if (field_names<T>::of(index++) != member.name) return false;
    field = from_json_within<Field>(member.name, member.value);
    return true;
  };
  if (with_fields(object, [&](auto&... fields) { return (assign_if_named(fields) || ...); })) return;
  std::string known;
  for (index = 0; !field_names<T>::of(index).empty(); ++index) {
    if (index > 0) known += ", ";
    known += field_names<T>::of(index);
  }
  throw json_mismatch{member.name, "there is no such field; expected " + (known.empty() ? "none" : known)};
}

}  // namespace detail

/// Fields that are left out keep their defaults. Throws json_mismatch, also for a field that T does not have.
template <class T>
T from_json(const json_value& json) {
  if constexpr (std::is_same_v<T, bool>) {
    return detail::expect_json<bool>(json, "true or false");
  } else if constexpr (std::is_same_v<T, std::string>) {
    return detail::expect_json<std::string>(json, "a string");
  } else if constexpr (std::is_enum_v<T>) {
    return static_cast<T>(from_json<std::underlying_type_t<T>>(json));
  } else if constexpr (std::is_floating_point_v<T>) {
    return static_cast<T>(detail::number_in(json, static_cast<double>(std::numeric_limits<T>::max())));
  } else if constexpr (std::is_integral_v<T>) {
    return static_cast<T>(
        detail::whole_number_in(json, std::numeric_limits<T>::min(), std::numeric_limits<T>::max()));
  } else if constexpr (detail::plain_duration<T>) {
    return T{from_json<typename T::rep>(json)};
  } else if constexpr (has_named_fields<T>) {
    T result{};
    for (const auto& member : detail::expect_json<json_value::object>(json, "an object"))
      detail::take_member(member, result);
    return result;
  } else if constexpr (detail::text_map<T>) {
    T result;
    for (const auto& [name, element] : detail::expect_json<json_value::object>(json, "an object"))
      result[name] = detail::from_json_within<typename T::mapped_type>(name, element);
    return result;
  } else if constexpr (detail::clearable_list<T>) {
    T result;
    std::size_t index = 0;
    for (const auto& element : detail::expect_json<json_value::list>(json, "a list"))
      result.insert(result.end(), detail::from_json_within<typename T::value_type>(
                                      '[' + std::to_string(index++) + ']', element));
    return result;
  } else {
    detail::no_json_for(detail::name_of_type<T>());
  }
}

/// Returns the JSON Schema of T. Nested and recursive types are described down to `depth`. Throws like
/// as_json().
template <class T>
[[nodiscard]] json_value json_schema(int depth = 6) {
  if (depth < 0) return {json_value::object{}};
  if constexpr (std::is_same_v<T, done>) {
    return detail::schema_with("null");
  } else if constexpr (std::is_same_v<T, bool> || std::is_same_v<T, std::string>) {
    return detail::schema_with(std::is_same_v<T, bool> ? "boolean" : "string");
  } else if constexpr (std::is_enum_v<T>) {
    return json_schema<std::underlying_type_t<T>>();
  } else if constexpr (std::is_floating_point_v<T>) {
    return detail::schema_with("number");
  } else if constexpr (std::is_integral_v<T>) {
    return detail::schema_with("integer", {{"minimum", as_json(std::numeric_limits<T>::min())},
                                           {"maximum", as_json(std::numeric_limits<T>::max())}});
  } else if constexpr (detail::plain_duration<T>) {
    return json_schema<typename T::rep>();
  } else if constexpr (has_named_fields<T>) {
    json_value::object members;
    const T sample{};
    detail::with_fields(sample, [&]<class... Fields>(const Fields&...) {
      (members.push_back(
           {std::string{detail::field_names<T>::of(members.size())}, json_schema<Fields>(depth - 1)}),
       ...);
    });
    return detail::schema_with("object", {{"properties", {members}}, {"additionalProperties", {false}}});
  } else if constexpr (detail::text_map<T>) {
    return detail::schema_with("object",
                               {{"additionalProperties", json_schema<typename T::mapped_type>(depth - 1)}});
  } else if constexpr (detail::clearable_list<T>) {
    return detail::schema_with("array", {{"items", json_schema<typename T::value_type>(depth - 1)}});
  } else {
    detail::no_json_for(detail::name_of_type<T>());
  }
}

// NOLINTEND(misc-no-recursion)

}  // namespace bulwark
