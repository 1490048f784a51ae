// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "bulwark/actors/core/rfc3339.hpp"
#include "bulwark/actors/declared_messages.hpp"
#include "bulwark/actors/json_style.hpp"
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

/// Specialize this to give a type a JSON representation of its own; see docs/types.md. It needs three static
/// functions: `json_value write(const T&)`, `T read(const json_value&)`, which throws json_mismatch, and
/// `json_value schema()`.
template <class T>
struct json_converter;

namespace detail {

template <class T>
concept has_json_converter = requires {
  sizeof(json_converter<T>);
};

template <class T>
concept number_map = unique_map<T> &&
    (std::is_integral_v<typename T::key_type> || std::is_enum_v<typename T::key_type>);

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
template <class T>
[[nodiscard]] bool is_quoted_integer() {
  return sizeof(T) == sizeof(std::int64_t) && json_style::current().quotes_64_bit_integers;
}
[[nodiscard]] json_value quoted_integer_schema(bool is_signed);
double number_in(const json_value& json, double max);
[[noreturn]] void no_json_for(std::string_view type);
[[nodiscard]] json_value schema_with(const char* type, json_value::object keywords = {});

/// Returns null if the value is not an object, or has no such member.
[[nodiscard]] const json_value* find_member(const json_value& object, std::string_view name);

/// Converts text to a number or a bool if it looks like one, and otherwise to a string.
[[nodiscard]] json_value scalar_from_text(const std::string& text);
/// Formats an integer, a bool or a string as the key of an object.
[[nodiscard]] std::string key_text_of(const json_value& key);

/// A value that has no name stays a number.
[[nodiscard]] json_value enum_as_json(const enum_table& table, std::int64_t value);
[[nodiscard]] std::int64_t enum_from_json(const enum_table& table, const json_value& json);
/// Returns whether the value is a number that from_json() takes for an enumerator without a name.
[[nodiscard]] bool is_unnamed_enumerator(const enum_table& table, const json_value& json);
[[nodiscard]] json_value enum_schema(const enum_table& table);

/// A time point counts `min` to `max` ticks of `numerator` / `denominator` seconds.
struct tick_range {
  std::int64_t numerator, denominator, min;
  std::uint64_t max;
};
[[nodiscard]] precise_time time_from_json(const json_value& json);
/// Rounds down, and returns the ticks in two's complement. Throws json_mismatch.
[[nodiscard]] std::uint64_t ticks_of(const precise_time& time, const tick_range& range);

[[nodiscard]] json_value nullable_schema(json_value schema);

/// Returns `{"type": name, "value": value}`.
[[nodiscard]] json_value tagged_json(std::string_view name, json_value value);
/// Returns the position of the tag in `names`, and the value, which is null if it is left out.
[[nodiscard]] std::pair<std::size_t, const json_value*> untag_json(const json_value& json,
                                                                   std::span<const std::string_view> names);
/// Throws std::invalid_argument if two alternatives have the same name.
[[nodiscard]] json_value tagged_schema(const json_value::object& alternatives);

template <class T>
[[nodiscard]] json_value time_as_json(T time) {
  using std::chrono::floor;
  constexpr std::chrono::duration<double> beyond_any_year{1e12};
  if (time.time_since_epoch() > beyond_any_year) return {format_rfc3339({std::chrono::sys_seconds::max()})};
  if (time.time_since_epoch() < -beyond_any_year) return {format_rfc3339({std::chrono::sys_seconds::min()})};
  // Rounding towards zero cannot overflow.
  const auto whole = std::chrono::time_point_cast<std::chrono::seconds>(time);
  const auto rest = floor<std::chrono::nanoseconds>(time - whole);
  const auto borrowed = floor<std::chrono::seconds>(rest);
  return {format_rfc3339({whole + borrowed, rest - borrowed})};
}

}  // namespace detail

// NOLINTBEGIN(misc-no-recursion): as deep as the value

/// docs/types.md lists the representation of each type. Throws std::invalid_argument
/// for a type that has no JSON representation.
template <class T>
[[nodiscard]] json_value as_json(const T& value) {
  if constexpr (detail::has_json_converter<T>) {
    return json_converter<T>::write(value);
  } else if constexpr (std::is_same_v<T, done> || std::is_same_v<T, std::monostate>) {
    return {};
  } else if constexpr (detail::is_optional<T>) {
    if (!value) return {};
    return as_json(*value);
  } else if constexpr (detail::is_variant<T>) {
    const auto tag = []<class Alternative>(const Alternative& held) {
      return detail::tagged_json(detail::alternative_name<Alternative>(), as_json(held));
    };
    return std::visit(tag, value);
  } else if constexpr (detail::named_enum<T>) {
    return detail::enum_as_json(detail::enum_table_of<T>(), static_cast<std::int64_t>(value));
  } else if constexpr (detail::time_of_day<T>) {
    return detail::time_as_json(value);
  } else if constexpr (detail::number_map<T>) {
    json_value::object members;
    for (const auto& [key, element] : value)
      members.push_back({detail::key_text_of(as_json(key)), as_json(element)});
    return {std::move(members)};
  } else if constexpr (std::is_same_v<T, bool> || std::is_same_v<T, std::string>) {
    return {value};
  } else if constexpr (std::is_enum_v<T>) {
    return as_json(static_cast<std::underlying_type_t<T>>(value));
  } else if constexpr (std::is_floating_point_v<T>) {
    constexpr T largest = std::numeric_limits<std::conditional_t<std::is_same_v<T, float>, T, double>>::max();
    return {static_cast<double>(std::clamp(value, -largest, largest))};  // JSON has no infinity.
  } else if constexpr (std::is_integral_v<T>) {
    if (detail::is_quoted_integer<T>()) return {std::to_string(value)};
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

template <class... Types>
void read_variant(const json_value& json, std::variant<Types...>& result) {
  const auto [index, value] = untag_json(json, std::array{alternative_name<Types>()...});
  select_alternative(result, index);
  const auto read = [source = value]<class Alternative>(Alternative& held) {
    held = from_json_within<Alternative>("value", *source);
  };
  if (value) std::visit(read, result);
}

template <class T>
T read_time(const json_value& json) {
  using unit = typename T::duration;
  const auto time = time_from_json(json);
  if constexpr (std::is_floating_point_v<typename T::rep>) {
    return T{unit{time.seconds.time_since_epoch()} + unit{time.fraction}};
  } else {
    constexpr tick_range range{T::period::num, T::period::den, unit::min().count(), unit::max().count()};
    return T{unit{static_cast<typename T::rep>(ticks_of(time, range))}};
  }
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
  if (json_style::current().ignores_unknown_fields) return;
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
  if constexpr (detail::has_json_converter<T>) {
    return json_converter<T>::read(json);
  } else if constexpr (std::is_same_v<T, done> || std::is_same_v<T, std::monostate>) {
    detail::expect_json<std::monostate>(json, "null");
    return {};
  } else if constexpr (detail::is_optional<T>) {
    if (std::holds_alternative<std::monostate>(json.is)) return std::nullopt;
    return from_json<typename T::value_type>(json);
  } else if constexpr (detail::is_variant<T>) {
    T result{};
    detail::read_variant(json, result);
    return result;
  } else if constexpr (detail::named_enum<T>) {
    if (detail::is_unnamed_enumerator(detail::enum_table_of<T>(), json))
      return static_cast<T>(from_json<std::underlying_type_t<T>>(json));
    return static_cast<T>(detail::enum_from_json(detail::enum_table_of<T>(), json));
  } else if constexpr (detail::time_of_day<T>) {
    return detail::read_time<T>(json);
  } else if constexpr (detail::number_map<T>) {
    T result;
    for (const auto& [name, element] : detail::expect_json<json_value::object>(json, "an object")) {
      const auto key = detail::from_json_within<typename T::key_type>(name, detail::scalar_from_text(name));
      if (!result.emplace(key, detail::from_json_within<typename T::mapped_type>(name, element)).second)
        throw json_mismatch{name, "this key occurs twice"};
    }
    return result;
  } else if constexpr (std::is_same_v<T, bool>) {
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
  if constexpr (detail::has_json_converter<T>) {
    return json_converter<T>::schema();
  } else if constexpr (std::is_same_v<T, done> || std::is_same_v<T, std::monostate>) {
    return detail::schema_with("null");
  } else if constexpr (detail::is_optional<T>) {
    return detail::nullable_schema(json_schema<typename T::value_type>(depth));
  } else if constexpr (detail::is_variant<T>) {
    json_value::object alternatives;
    detail::for_each_alternative<T>([&](auto index) {
      using alternative = std::variant_alternative_t<index, T>;
      alternatives.push_back(
          {std::string{detail::alternative_name<alternative>()}, json_schema<alternative>(depth - 1)});
    });
    return detail::tagged_schema(alternatives);
  } else if constexpr (detail::named_enum<T>) {
    return detail::enum_schema(detail::enum_table_of<T>());
  } else if constexpr (detail::time_of_day<T>) {
    return detail::schema_with("string", {{"format", {std::string{"date-time"}}}});
  } else if constexpr (std::is_same_v<T, bool> || std::is_same_v<T, std::string>) {
    return detail::schema_with(std::is_same_v<T, bool> ? "boolean" : "string");
  } else if constexpr (std::is_enum_v<T>) {
    return json_schema<std::underlying_type_t<T>>();
  } else if constexpr (std::is_floating_point_v<T>) {
    return detail::schema_with("number");
  } else if constexpr (std::is_integral_v<T>) {
    if (detail::is_quoted_integer<T>()) return detail::quoted_integer_schema(std::is_signed_v<T>);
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
  } else if constexpr (detail::text_map<T> || detail::number_map<T>) {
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
