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
#include <typeindex>
#include <utility>
#include <vector>

#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/core/invariant.hpp"
#include "bulwark/actors/core/object_form.hpp"
#include "bulwark/actors/core/plain_bytes.hpp"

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

/// Writes the text of a form, by way of a fresh T.
class form_teller : public field_visitor<form_teller, false> {
 public:
  template <class T>
  bool take(T& one) {  // NOLINT(misc-no-recursion)
    tell(one);
    return true;
  }

  // NOLINTNEXTLINE(misc-no-recursion): as deep as the type; one that contains itself ends there
  template <class T>
  void tell(T& one) {
    constexpr char kind = kind_of<form_teller, T>();
    if constexpr (kind == '(') {
      for (std::size_t up = 0; up < around_.size(); ++up)
        if (around_[around_.size() - 1 - up] == typeid(T)) return void(text += '^' + std::to_string(up));
      around_.emplace_back(typeid(T));
      text += '(';
      take_fields_of(one);
      text += ')';
      around_.pop_back();
    } else if constexpr (kind == '<') {
      text += '<';
      std::apply([this](auto&... each) { (tell(unlocked(each)), ...); }, one);
      text += '>';
    } else if constexpr (kind == '{') {
      text += '{' + std::to_string(std::size(one)) + ':';
      tell(one[0]);
      text += '}';
    } else if constexpr (kind == '[') {
      text += '[';
      std::remove_const_t<typename T::value_type> element{};
      tell(element);
      text += ']';
    } else {
      text += kind;
    }
  }

  /// The key in the pairs of a map.
  template <class T>
  static std::remove_const_t<T>& unlocked(T& one) {
    return const_cast<std::remove_const_t<T>&>(one);
  }

  std::string text;

 private:
  std::vector<std::type_index> around_;
};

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
      return std::apply(
          [&](auto&... each) { return (follow(form_teller::unlocked(each), part(at++)) && ...); }, one);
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
  form_writer(std::string& out, caf::actor_system* system) : out_{out}, system_{system} {}

  template <class T>
  bool plain(const T& one) {
    return plain_bytes::put(out_, one);
  }
  template <class T>
  bool by_caf(T& one) {
    return append_by_caf(system_, out_, one);
  }

  template <class T>
  bool elements(T& all, const form_part* each) {  // NOLINT(misc-no-recursion)
    if (!plain_bytes::put_length(out_, all.size())) return false;
    for (auto& one : all)
      if (!follow(form_teller::unlocked(one), each)) return false;
    return true;
  }

  static bool pass_rest(const form_part& object, std::size_t from) { return from >= object.parts.size(); }
  static bool is_over() { return false; }

 private:
  std::string& out_;
  caf::actor_system* system_;
};

class form_reader : public form_follower<form_reader, true> {
 public:
  form_reader(std::string_view in, caf::actor_system* system) : in_{in}, system_{system} {}

  template <class T>
  bool plain(T& one) {
    return plain_bytes::take(in_, one);
  }
  template <class T>
  bool by_caf(T& one) {
    return take_by_caf(system_, in_, one);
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
      loses_ = loses_ || !over.is_blank;
      in_.remove_prefix(over.bytes);
    }
    return true;
  }

  /// Then the outermost object keeps the values of the fields that it still has.
  [[nodiscard]] bool is_over() const { return in_.empty(); }
  /// What was passed over were not only zeros and empty things.
  [[nodiscard]] bool loses() const { return loses_; }

 private:
  std::string_view in_;
  caf::actor_system* system_;
  bool loses_ = false;
};

}  // namespace detail

/// CAF can read and write a T, and another version of the program its parts.
template <class T>
inline constexpr bool has_form = detail::kind_of<detail::form_teller, T>() != 'x';

/// How this program lays out a T.
template <class T>
const form_ptr& form_of() {
  static const form_ptr form = [] {
    detail::form_teller teller;
    T one{};
    teller.tell(one);
    auto told = object_form::parse(teller.text);
    BULWARK_INVARIANT(told != nullptr);
    return told;
  }();
  return form;
}

/// Appends `what`, like a program that knows the fields of `as` and no others; null: like this one. False if
/// its `inspect` fails, or a list in it is longer than 2^32. `system` is for actors and messages within it.
/// @pre covers(form_of<T>()->root(), *as)
template <class T>
[[nodiscard]] bool write_as(std::string& out, const T& what, const form_part* as,
                            caf::actor_system* system = nullptr) {
  if (as && as->text == form_of<T>()->text()) as = nullptr;
  return detail::form_writer{out, system}.follow(const_cast<T&>(what), as);
}

enum class reading {
  failed,  ///< `what` may be anything now
  whole,
  with_losses,  ///< it had fields that this program does not know, and they were not blank
};

/// Reads what a program wrote that knew the fields of `as`; null: this one. What they lack, `what` keeps.
template <class T>
reading read_as(std::string_view in, T& what, const form_part* as, caf::actor_system* system = nullptr) {
  if (as && as->text == form_of<T>()->text()) as = nullptr;
  detail::form_reader reader{in, system};
  if (!reader.follow(what, as) || !reader.is_over()) return reading::failed;
  return reader.loses() ? reading::with_losses : reading::whole;
}

/// Reads bytes whose form was not written down: those of this program, or of one before fields were added.
/// False if they are neither.
template <class T>
bool read_unmarked(std::string_view in, T& what, caf::actor_system* system = nullptr) {
  const auto read_by = [&](const form_part* as) {
    T read{};
    if (read_as(in, read, as, system) != reading::whole) return false;
    what = std::move(read);
    return true;
  };
  if (read_by(nullptr)) return true;
  static const auto all_shorter = shorter_forms(form_of<T>()->root());
  return std::ranges::any_of(all_shorter, [&](const auto& shorter) { return read_by(&shorter->root()); });
}

}  // namespace bulwark
