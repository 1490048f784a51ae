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

/// Declared messages as JSON, by the names of their fields. Text is read and written by the fronts.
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

/// A value that is not what its place takes.
class json_mismatch : public std::exception {
 public:
  explicit json_mismatch(std::string problem) : problem_{std::move(problem)}, text_{problem_} {}
  json_mismatch(std::string_view field, std::string problem) : json_mismatch{std::move(problem)} {
    within(field);
  }

  /// The place is within this field, or this element of a list.
  void within(std::string_view outer);
  /// "items[2].name" from the outermost value on; empty for that itself.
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
concept clearable_list = list_of_values<T> && requires(T all) {
  all.insert(all.end(), std::declval<typename T::value_type>());
};

template <class T>
concept plain_duration = std::is_same_v<T, std::chrono::duration<typename T::rep, typename T::period>>;

template <class Part>
const Part& expect_json(const json_value& from, const char* expected) {
  if (const auto* found = std::get_if<Part>(&from.is)) return *found;
  throw json_mismatch{std::string{"expected "} + expected};
}

/// In two's complement. Throws json_mismatch.
std::uint64_t whole_number_in(const json_value& from, std::int64_t least, std::uint64_t most);
double number_in(const json_value& from, double most);
[[noreturn]] void no_json_for(std::string_view type);
[[nodiscard]] json_value schema_with(const char* type, json_value::object more = {});

}  // namespace detail

// NOLINTBEGIN(misc-no-recursion): as deep as the value

/// Enums and durations are their numbers, maps with texts as keys are objects. Throws std::invalid_argument
/// for a type that has no such form.
template <class T>
[[nodiscard]] json_value as_json(const T& what) {
  if constexpr (std::is_same_v<T, done>) {
    return {};
  } else if constexpr (std::is_same_v<T, bool> || std::is_same_v<T, std::string>) {
    return {what};
  } else if constexpr (std::is_enum_v<T>) {
    return as_json(static_cast<std::underlying_type_t<T>>(what));
  } else if constexpr (std::is_floating_point_v<T>) {
    return {static_cast<double>(what)};
  } else if constexpr (std::is_integral_v<T>) {
    return {std::conditional_t<std::is_signed_v<T>, std::int64_t, std::uint64_t>{what}};
  } else if constexpr (detail::plain_duration<T>) {
    return as_json(what.count());
  } else if constexpr (has_named_fields<T>) {
    json_value::object all;
    detail::with_fields(what, [&](const auto&... each) {
      (all.push_back({std::string{detail::field_names<T>::of(all.size())}, as_json(each)}), ...);
    });
    return {std::move(all)};
  } else if constexpr (detail::text_map<T>) {
    json_value::object all;
    for (const auto& [name, one] : what) all.push_back({name, as_json(one)});
    return {std::move(all)};
  } else if constexpr (detail::clearable_list<T>) {
    json_value::list all;
    for (const auto& one : what) all.push_back(as_json<typename T::value_type>(one));
    return {std::move(all)};
  } else {
    detail::no_json_for(detail::name_of_type<T>());
  }
}

template <class T>
[[nodiscard]] T from_json(const json_value& from);

namespace detail {

template <class T>
T from_json_within(std::string_view place, const json_value& from) try {
  return from_json<T>(from);
} catch (json_mismatch& problem) {
  problem.within(place);
  throw;
}

template <class T>
void take_member(const json_member& one, T& into) {
  [[maybe_unused]] std::size_t at = 0;
  const auto take = [&]<class... Fields>(Fields&... each) {
    return ((field_names<T>::of(at++) == one.name &&
             (each = from_json_within<Fields>(one.name, one.value), true)) ||
            ...);
  };
  if (with_fields(into, take)) return;
  std::string known;
  for (at = 0; !field_names<T>::of(at).empty(); ++at) (known += at > 0 ? ", " : "") += field_names<T>::of(at);
  throw json_mismatch{one.name, "there is no such field; expected " + (known.empty() ? "none" : known)};
}

}  // namespace detail

/// Fields that are left out keep their defaults. Throws json_mismatch, also for a field that T does not have.
template <class T>
T from_json(const json_value& from) {
  if constexpr (std::is_same_v<T, bool>) {
    return detail::expect_json<bool>(from, "true or false");
  } else if constexpr (std::is_same_v<T, std::string>) {
    return detail::expect_json<std::string>(from, "a text");
  } else if constexpr (std::is_enum_v<T>) {
    return static_cast<T>(from_json<std::underlying_type_t<T>>(from));
  } else if constexpr (std::is_floating_point_v<T>) {
    return static_cast<T>(detail::number_in(from, static_cast<double>(std::numeric_limits<T>::max())));
  } else if constexpr (std::is_integral_v<T>) {
    return static_cast<T>(
        detail::whole_number_in(from, std::numeric_limits<T>::min(), std::numeric_limits<T>::max()));
  } else if constexpr (detail::plain_duration<T>) {
    return T{from_json<typename T::rep>(from)};
  } else if constexpr (has_named_fields<T>) {
    T made{};
    for (const auto& one : detail::expect_json<json_value::object>(from, "an object"))
      detail::take_member(one, made);
    return made;
  } else if constexpr (detail::text_map<T>) {
    T made;
    for (const auto& [name, one] : detail::expect_json<json_value::object>(from, "an object"))
      made[name] = detail::from_json_within<typename T::mapped_type>(name, one);
    return made;
  } else if constexpr (detail::clearable_list<T>) {
    T made;
    std::size_t at = 0;
    for (const auto& one : detail::expect_json<json_value::list>(from, "a list"))
      made.insert(made.end(),
                  detail::from_json_within<typename T::value_type>('[' + std::to_string(at++) + ']', one));
    return made;
  } else {
    detail::no_json_for(detail::name_of_type<T>());
  }
}

/// As JSON Schema describes it; a type that contains itself, to some depth. Throws as as_json() does.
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
    json_value::object all;
    const T one{};
    detail::with_fields(one, [&]<class... Fields>(const Fields&...) {
      (all.push_back({std::string{detail::field_names<T>::of(all.size())}, json_schema<Fields>(depth - 1)}),
       ...);
    });
    return detail::schema_with("object", {{"properties", {all}}, {"additionalProperties", {false}}});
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
