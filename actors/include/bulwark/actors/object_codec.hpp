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

/// The bytes that are kept of an application's types, which are the same with every CAF. Types are known by
/// their `inspect`. A form says how many fields each object had, so that one version of a program reads what
/// another wrote, and writes what that one reads.
namespace bulwark {

namespace detail {

template <class T>
struct fixed_parts : std::false_type {};
template <class First, class Second>
struct fixed_parts<std::pair<First, Second>> : std::true_type {};
template <class... Each>
struct fixed_parts<std::tuple<Each...>> : std::true_type {};

template <class T>
struct equal_parts : std::false_type {};
template <class Each, std::size_t Size>
struct equal_parts<std::array<Each, Size>> : std::true_type {};
template <class Each, std::size_t Size>
struct equal_parts<Each[Size]> : std::true_type {};

template <class T>
struct time_span : std::false_type {};
template <class Rep, class Period>
struct time_span<std::chrono::duration<Rep, Period>> : std::true_type {
  static constexpr char kind = std::is_integral_v<Rep> ? static_cast<char>('0' + sizeof(Rep)) : '8';
};
template <class Clock, class Duration>
struct time_span<std::chrono::time_point<Clock, Duration>> : time_span<Duration> {};

/// CAF's own types are read and written by CAF alone: some look different each time.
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
concept list_of_values = requires(T& all) {
  typename T::value_type;
  all.begin() != all.end();
};

/// The kind of form_part that a T is written as.
template <class Inspector, class T>
consteval char kind_of() {
  if constexpr (std::is_same_v<T, bool>) return '1';
  if constexpr (std::is_same_v<T, long double> || plain_bytes::bytes_in_a_row<T>) return 's';
  if constexpr (std::is_arithmetic_v<T> || std::is_enum_v<T>) return static_cast<char>('0' + sizeof(T));
  if constexpr (std::is_same_v<T, std::u16string>) return 'd';
  if constexpr (std::is_same_v<T, std::u32string>) return 'q';
  if constexpr (std::is_same_v<T, std::vector<bool>>) return 'b';
  if constexpr (time_span<T>::value) return time_span<T>::kind;
  if constexpr (is_of_caf<T>() || is_written_by_itself<T>) return 'x';
  if constexpr (told_by_inspect<Inspector, T>) return '(';
  if constexpr (fixed_parts<T>::value) return '<';
  if constexpr (equal_parts<T>::value) return '{';
  if constexpr (list_of_values<T>) return '[';
  return 'x';
}

/// The key in the pairs of a map.
template <class T>
std::remove_const_t<T>& unlocked(T& one) {
  return const_cast<std::remove_const_t<T>&>(one);
}

/// Converts the messages that are fields of an object. See message_schemas.hpp.
using message_converter = caf::message (*)(caf::actor_system& system, const caf::message& content);

/// Walks through a value and a form side by side. Without a form, through all that the value has.
template <class Self, bool Loads>
class form_follower : public field_visitor<Self, Loads> {
 public:
  template <class T>
  bool take(T& one) {  // NOLINT(misc-no-recursion)
    const auto at = next_++;
    if (object_) return at >= object_->parts.size() || follow(one, object_->parts[at]);
    return (at > 0 && depth_ == 1 && self().is_over()) || follow(one, nullptr);
  }

  // NOLINTNEXTLINE(misc-no-recursion): as deep as the value
  template <class T>
  bool follow(T& one, const form_part* as) {
    constexpr char kind = kind_of<Self, T>();
    if (as && as->kind != kind) return false;
    [[maybe_unused]] const auto part = [as](std::size_t at) { return as ? as->parts[at] : nullptr; };
    if constexpr (kind == '(') {
      const auto* outer = std::exchange(object_, as);
      const auto outer_next = std::exchange(next_, 0);
      ++depth_;
      const bool well = this->take_fields_of(one) && (!as || self().pass_rest(*as, next_));
      --depth_;
      object_ = outer;
      next_ = outer_next;
      return well;
    } else if constexpr (kind == '<') {
      if (as && as->parts.size() != std::tuple_size_v<T>) return false;
      [[maybe_unused]] std::size_t at = 0;
      return std::apply([&](auto&... each) { return (follow(unlocked(each), part(at++)) && ...); }, one);
    } else if constexpr (kind == '{') {
      if (as && as->count != std::size(one)) return false;
      return std::ranges::all_of(one, [&](auto& each) { return follow(each, part(0)); });
    } else if constexpr (kind == '[') {
      return self().elements(one, part(0));
    } else if constexpr (kind == 'x' || std::is_same_v<T, long double>) {
      return self().by_caf(one);
    } else {
      return self().plain(one);
    }
  }

 private:
  Self& self() { return static_cast<Self&>(*this); }

  const form_part* object_ = nullptr;  ///< whose fields come
  std::size_t next_ = 0;               ///< field of it
  std::size_t depth_ = 0;              ///< objects around that field
};

class form_writer : public form_follower<form_writer, false> {
 public:
  form_writer(std::string& out, caf::actor_system* system, message_converter convert = nullptr)
      : out_{out}, system_{system}, convert_{convert} {}

  template <class T>
  bool plain(const T& one) {
    return plain_bytes::put(out_, one);
  }
  template <class T>
  bool by_caf(T& one) {
    if constexpr (std::is_same_v<T, caf::message>) {
      if (convert_) {
        auto converted = convert_(*system_, one);
        return append_by_caf(system_, out_, converted);
      }
    }
    return append_by_caf(system_, out_, one);
  }

  template <class T>
  bool elements(T& all, const form_part* each) {  // NOLINT(misc-no-recursion)
    if (!plain_bytes::put_length(out_, all.size())) return false;
    for (auto& one : all)
      if (!follow(unlocked(one), each)) return false;
    return true;
  }

  static bool pass_rest(const form_part& object, std::size_t from) { return from >= object.parts.size(); }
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
  bool plain(T& one) {
    return plain_bytes::take(in_, one);
  }
  template <class T>
  bool by_caf(T& one) {
    if (!take_by_caf(system_, in_, one)) return false;
    if constexpr (std::is_same_v<T, caf::message>) {
      if (convert_) one = convert_(*system_, one);
    }
    return true;
  }

  template <class T>
  bool elements(T& all, const form_part* each) {  // NOLINT(misc-no-recursion)
    std::size_t size = 0;
    if (!plain_bytes::take_length(in_, size)) return false;
    all.clear();
    auto place = std::inserter(all, all.end());
    for (; size > 0; --size) {
      std::remove_const_t<typename T::value_type> one{};  // what the bytes lack keeps the value of a new one
      if (!follow(one, each)) return false;
      *place++ = std::move(one);
    }
    return true;
  }

  /// The fields from this one on are unknown here.
  bool pass_rest(const form_part& object, std::size_t from) {
    for (; from < object.parts.size(); ++from) {
      const auto over = pass_over(*object.parts[from], in_);
      if (!over.is_whole) return false;
      if (!loses() && !is_default_value(*object.parts[from], in_.substr(0, over.bytes)))
        lost_field_ = field_label(object, from);
      in_.remove_prefix(over.bytes);
    }
    return true;
  }

  /// Then the outermost object keeps the values of the fields that it still has.
  [[nodiscard]] bool is_over() const { return in_.empty(); }
  [[nodiscard]] std::string_view rest() const { return in_; }
  /// A field was skipped that did not have its default value.
  [[nodiscard]] bool loses() const { return !lost_field_.empty(); }
  [[nodiscard]] const std::string& lost_field() const { return lost_field_; }

 private:
  std::string_view in_;
  caf::actor_system* system_;
  message_converter convert_;
  std::string lost_field_;
};

}  // namespace detail

}  // namespace bulwark
