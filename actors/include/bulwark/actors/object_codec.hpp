// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include "bulwark/actors/compat_version.hpp"
#include "bulwark/actors/core/invariant.hpp"
#include "bulwark/actors/core/object_form.hpp"
#include "bulwark/actors/core/plain_bytes.hpp"
#include "bulwark/actors/core/schema_changes.hpp"
#include "bulwark/actors/core/sum_types.hpp"

/// Defines the stored encoding of an application's types, which is the same for every version of CAF. Types
/// are described by their `inspect`. A form records how many fields each object had, so that different
/// releases of a program can read and write each other's data.
namespace bulwark {

namespace detail {

template <class T>
struct fixed_parts : std::false_type {};
template <class First, class Second>
struct fixed_parts<std::pair<First, Second>> : std::true_type {};
template <class... Types>
struct fixed_parts<std::tuple<Types...>> : std::true_type {};

template <class T>
struct equal_parts : std::false_type {};
template <class Element, std::size_t Size>
struct equal_parts<std::array<Element, Size>> : std::true_type {};
template <class Element, std::size_t Size>
struct equal_parts<Element[Size]> : std::true_type {};

template <class T>
struct time_span : std::false_type {};
template <class Rep, class Period>
struct time_span<std::chrono::duration<Rep, Period>> : std::true_type {
  static constexpr char kind = std::is_integral_v<Rep> ? static_cast<char>('0' + sizeof(Rep)) : '8';
};
template <class Clock, class Duration>
struct time_span<std::chrono::time_point<Clock, Duration>> : time_span<Duration> {};

/// Only CAF serializes its own types, because the layout of some depends on their value.
template <class T>
consteval bool is_of_caf() {
  const std::string_view name = __PRETTY_FUNCTION__;
  return name.find("T = caf::") != std::string_view::npos;
}

template <class Inspector, class T>
concept told_by_inspect = requires(Inspector& f, T& x) {
  inspect(f, x);
};

template <class T>
concept list_of_values = requires(T& container) {
  typename T::value_type;
  container.begin() != container.end();
};

/// An optional is encoded as a list of at most one element. A variant is encoded as a struct with an optional
/// for each alternative, so alternatives can be appended like fields.
template <class Inspector, class T>
concept sum_type = (is_optional<T> || is_variant<T>)&&!told_by_inspect<Inspector, T>;

/// Returns the kind of form_part that a T is written as.
template <class Inspector, class T>
consteval char kind_of() {
  if constexpr (std::is_same_v<T, bool>) return '1';
  if constexpr (std::is_same_v<T, long double> || plain_bytes::bytes_in_a_row<T>) return 's';
  if constexpr (std::is_arithmetic_v<T> || std::is_enum_v<T>) return static_cast<char>('0' + sizeof(T));
  if constexpr (std::is_same_v<T, std::u16string>) return 'd';
  if constexpr (std::is_same_v<T, std::u32string>) return 'q';
  if constexpr (std::is_same_v<T, std::vector<bool>>) return 'b';
  if constexpr (time_span<T>::value) return time_span<T>::kind;
  if constexpr (sum_type<Inspector, T>) return is_optional<T> ? '[' : '(';
  if constexpr (is_of_caf<T>() || is_written_by_itself<T>) return 'x';
  if constexpr (told_by_inspect<Inspector, T>) return '(';
  if constexpr (fixed_parts<T>::value) return '<';
  if constexpr (equal_parts<T>::value) return '{';
  if constexpr (list_of_values<T>) return '[';
  return 'x';
}

/// Removes const, which is needed for the keys of map entries.
template <class T>
std::remove_const_t<T>& unlocked(T& value) {
  return const_cast<std::remove_const_t<T>&>(value);
}

/// Converts the messages that are fields of an object. See message_schemas.hpp.
using message_converter = caf::message (*)(caf::actor_system& system, const caf::message& content);

/// Traverses a value and a form together. Without a form, it visits all fields of the value.
template <class Self, bool Loads>
class form_follower : public field_visitor<Self, Loads> {
 public:
  template <class T>
  bool take(T& value) {  // NOLINT(misc-no-recursion)
    const auto index = next_++;
    if (object_) return index >= object_->parts.size() || follow(value, object_->parts[index]);
    return (index > 0 && depth_ == 1 && self().is_over()) || follow(value, nullptr);
  }

  // NOLINTNEXTLINE(misc-no-recursion): as deep as the value
  template <class T>
  bool follow(T& value, const form_part* form) {
    constexpr char kind = kind_of<Self, T>();
    if constexpr (sum_type<Self, T>) {
      // Earlier releases left these types to CAF.
      if (form && form->kind == 'x') return self().by_caf(value);
    }
    if (form && form->kind != kind) return false;
    [[maybe_unused]] const auto part = [form](std::size_t index) {
      return form ? form->parts[index] : nullptr;
    };
    if constexpr (sum_type<Self, T> && is_optional<T>) {
      return self().optional(value, part(0));
    } else if constexpr (sum_type<Self, T>) {
      const auto is_list = [](const form_part* alternative) { return alternative->kind == '['; };
      return (!form || std::ranges::all_of(form->parts, is_list)) && self().variant(value, form);
    } else if constexpr (kind == '(') {
      const auto* outer = std::exchange(object_, form);
      const auto outer_next = std::exchange(next_, 0);
      ++depth_;
      const bool succeeded = this->take_fields_of(value) && (!form || self().pass_rest(*form, next_));
      --depth_;
      object_ = outer;
      next_ = outer_next;
      return succeeded;
    } else if constexpr (kind == '<') {
      if (form && form->parts.size() != std::tuple_size_v<T>) return false;
      [[maybe_unused]] std::size_t index = 0;
      return std::apply([&](auto&... members) { return (follow(unlocked(members), part(index++)) && ...); },
                        value);
    } else if constexpr (kind == '{') {
      if (form && form->count != std::size(value)) return false;
      return std::ranges::all_of(value, [&](auto& element) { return follow(element, part(0)); });
    } else if constexpr (kind == '[') {
      return self().elements(value, part(0));
    } else if constexpr (kind == 'x' || std::is_same_v<T, long double>) {
      return self().by_caf(value);
    } else {
      return self().plain(value);
    }
  }

 protected:
  template <class Variant>
  bool follow_alternative(Variant& value, const form_part* form) {
    const auto* alternative_form = form ? form->parts[value.index()]->parts.front() : nullptr;
    const auto visit = [&]<class Alternative>(Alternative& alternative) {
      if constexpr (std::is_same_v<Alternative, std::monostate>)
        return true;
      else
        return follow(alternative, alternative_form);
    };
    return std::visit(visit, value);
  }

 private:
  Self& self() { return static_cast<Self&>(*this); }

  const form_part* object_ = nullptr;  ///< The object whose fields are being visited.
  std::size_t next_ = 0;               ///< The index of its next field.
  std::size_t depth_ = 0;              ///< The number of objects that enclose that field.
};

class form_writer : public form_follower<form_writer, false> {
 public:
  form_writer(std::string& out, caf::actor_system* system, message_converter convert = nullptr)
      : out_{out}, system_{system}, convert_{convert} {}

  template <class T>
  bool plain(const T& value) {
    return plain_bytes::put(out_, value);
  }
  template <class T>
  bool by_caf(T& value) {
    if constexpr (std::is_same_v<T, caf::message>) {
      if (convert_) {
        auto converted = convert_(*system_, value);
        return append_by_caf(system_, out_, converted);
      }
    }
    return append_by_caf(system_, out_, value);
  }

  template <class T>
  bool elements(T& container, const form_part* element_form) {  // NOLINT(misc-no-recursion)
    if (!plain_bytes::put_length(out_, container.size())) return false;
    for (auto& element : container)
      if (!follow(unlocked(element), element_form)) return false;
    return true;
  }

  template <class T>
  bool optional(T& value, const form_part* element_form) {
    return plain_bytes::put(out_, value.has_value()) && (!value || follow(*value, element_form));
  }

  /// An alternative that the form lacks is lost like a field, and the variant returns to its default.
  template <class T>
  bool variant(T& value, const form_part* form) {
    const auto count = form ? form->parts.size() : std::variant_size_v<T>;
    if (count == 0 || value.valueless_by_exception()) return false;
    if (value.index() >= count) {
      T fallback{};
      return variant(fallback, form);
    }
    out_.append(value.index(), '\0') += '\1';
    if (!follow_alternative(value, form)) return false;
    out_.append(count - value.index() - 1, '\0');
    return true;
  }

  static bool pass_rest(const form_part& object, std::size_t index) { return index >= object.parts.size(); }
  static bool is_over() { return false; }

 private:
  std::string& out_;
  caf::actor_system* system_;
  message_converter convert_;
};

class form_reader : public form_follower<form_reader, true> {
 public:
  form_reader(std::string_view in, caf::actor_system* system, message_converter convert = nullptr)
      : in_{in}, system_{system}, convert_{convert} {}

  template <class T>
  bool plain(T& value) {
    return plain_bytes::take(in_, value);
  }
  template <class T>
  bool by_caf(T& value) {
    if (!take_by_caf(system_, in_, value)) return false;
    if constexpr (std::is_same_v<T, caf::message>) {
      if (convert_) value = convert_(*system_, value);
    }
    return true;
  }

  template <class T>
  bool elements(T& container, const form_part* element_form) {  // NOLINT(misc-no-recursion)
    std::size_t size = 0;
    if (!plain_bytes::take_length(in_, size)) return false;
    container.clear();
    auto inserter = std::inserter(container, container.end());
    for (; size > 0; --size) {
      std::remove_const_t<typename T::value_type> element{};  // Missing fields keep their defaults.
      if (!follow(element, element_form)) return false;
      *inserter++ = std::move(element);
    }
    return true;
  }

  template <class T>
  bool optional(T& value, const form_part* element_form) {
    std::size_t size = 0;
    if (!plain_bytes::take_length(in_, size) || size > 1) return false;
    value.reset();
    return size == 0 || follow(value.emplace(), element_form);
  }

  template <class T>
  bool variant(T& value, const form_part* form) {
    const auto count = form ? form->parts.size() : std::variant_size_v<T>;
    std::size_t present = 0;
    for (std::size_t index = 0; index < count; ++index) {
      std::size_t size = 0;
      if (!plain_bytes::take_length(in_, size)) return false;
      if (size == 0) continue;
      present += size;
      if (!select_alternative(value, index)) {
        if (form) problem_ = unknown_alternative_problem(*form, index);
        return false;
      }
      if (!follow_alternative(value, form)) return false;
    }
    return present == 1;
  }

  /// Skips the fields from `index` on, which this program does not know.
  bool pass_rest(const form_part& object, std::size_t index) {
    for (; index < object.parts.size(); ++index) {
      const auto skipped = pass_over(*object.parts[index], in_);
      if (!skipped.is_whole) return false;
      if (!loses() && !is_default_value(*object.parts[index], in_.substr(0, skipped.bytes)))
        lost_field_ = field_label(object, index);
      in_.remove_prefix(skipped.bytes);
    }
    return true;
  }

  /// Returns whether the input is exhausted. The remaining fields of the outermost object then keep their
  /// values.
  [[nodiscard]] bool is_over() const { return in_.empty(); }
  [[nodiscard]] std::string_view rest() const { return in_; }
  /// Returns whether a skipped field had a non-default value.
  [[nodiscard]] bool loses() const { return !lost_field_.empty(); }
  [[nodiscard]] const std::string& lost_field() const { return lost_field_; }
  /// Says why reading has failed.
  [[nodiscard]] std::string problem() const {
    return problem_.empty() ? "its bytes do not match its schema" : problem_;
  }

 private:
  std::string_view in_;
  caf::actor_system* system_;
  message_converter convert_;
  std::string lost_field_;
  std::string problem_;
};

}  // namespace detail

}  // namespace bulwark
