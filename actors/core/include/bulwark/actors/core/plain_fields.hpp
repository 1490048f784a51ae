// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <cstddef>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

/// The fields of a plain struct and their names, as the compiler knows them. A plain struct is an aggregate
/// without base classes, C arrays, references and bit fields.
namespace bulwark::detail {

inline constexpr std::size_t plain_fields_max = 24;

struct any_field {
  template <class T>
  operator T() const;  // NOLINT: stands for whatever a field is
};

template <class T, class... Given>
consteval std::size_t count_fields() {
  if constexpr (sizeof...(Given) <= plain_fields_max && requires { T{Given{}..., any_field{}}; })
    return count_fields<T, Given..., any_field>();
  else
    return sizeof...(Given);
}

/// Calls `use` with all fields of `whole`.
template <class T, class Use>
constexpr decltype(auto) with_fields(T& whole, Use&& use) {
  constexpr auto count = count_fields<std::remove_const_t<T>>();
  static_assert(count <= plain_fields_max,
                "this struct has more than 24 fields: gather some in one of their own");
#define BULWARK_WITH_FIELDS(number, ...) \
  if constexpr (count == (number)) {     \
    auto& [__VA_ARGS__] = whole;         \
    return use(__VA_ARGS__);             \
  }
  if constexpr (count == 0 || count > plain_fields_max) return use();
  BULWARK_WITH_FIELDS(1, a)
  BULWARK_WITH_FIELDS(2, a, b)
  BULWARK_WITH_FIELDS(3, a, b, c)
  BULWARK_WITH_FIELDS(4, a, b, c, d)
  BULWARK_WITH_FIELDS(5, a, b, c, d, e)
  BULWARK_WITH_FIELDS(6, a, b, c, d, e, f)
  BULWARK_WITH_FIELDS(7, a, b, c, d, e, f, g)
  BULWARK_WITH_FIELDS(8, a, b, c, d, e, f, g, h)
  BULWARK_WITH_FIELDS(9, a, b, c, d, e, f, g, h, i)
  BULWARK_WITH_FIELDS(10, a, b, c, d, e, f, g, h, i, j)
  BULWARK_WITH_FIELDS(11, a, b, c, d, e, f, g, h, i, j, k)
  BULWARK_WITH_FIELDS(12, a, b, c, d, e, f, g, h, i, j, k, l)
  BULWARK_WITH_FIELDS(13, a, b, c, d, e, f, g, h, i, j, k, l, m)
  BULWARK_WITH_FIELDS(14, a, b, c, d, e, f, g, h, i, j, k, l, m, n)
  BULWARK_WITH_FIELDS(15, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o)
  BULWARK_WITH_FIELDS(16, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p)
  BULWARK_WITH_FIELDS(17, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q)
  BULWARK_WITH_FIELDS(18, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r)
  BULWARK_WITH_FIELDS(19, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s)
  BULWARK_WITH_FIELDS(20, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s, t)
  BULWARK_WITH_FIELDS(21, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s, t, u)
  BULWARK_WITH_FIELDS(22, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s, t, u, v)
  BULWARK_WITH_FIELDS(23, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s, t, u, v, w)
  BULWARK_WITH_FIELDS(24, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s, t, u, v, w, x)
#undef BULWARK_WITH_FIELDS
}

/// A T that is never made: only the addresses of its fields are used.
template <class T>
union unmade {
  constexpr unmade() : nothing{} {}
  constexpr ~unmade() {}  // NOLINT: a default one would be deleted
  char nothing;
  T value;
};
template <class T>
inline constinit const unmade<T> never_made{};

/// clang takes the address of a field as an argument of a template only within a struct.
template <class Field>
struct field_address {
  const Field* at;
};

/// The last word of how the compiler spells the address.
template <auto Address>
consteval auto name_of_field() {
  const std::string_view whole = __PRETTY_FUNCTION__;
  const auto word = whole.substr(0, whole.find_last_not_of(")}]") + 1);
  return word.substr(word.find_last_of(":.") + 1);
}

template <class T, std::size_t At>
consteval auto address_of_field() {
  return with_fields(never_made<T>.value, [](const auto&... all) {
    const auto* one = std::get<At>(std::tuple{&all...});
    return field_address<std::remove_cvref_t<decltype(*one)>>{one};
  });
}

template <class T>
struct field_names {
  static std::string_view of(std::size_t at) {
    static constexpr auto all = list(std::make_index_sequence<count_fields<T>()>{});
    return all[at];
  }

 private:
  template <std::size_t... Each>
  static consteval auto list(std::index_sequence<Each...>) {
    return std::array<std::string_view, sizeof...(Each) + 1>{name_of_field<address_of_field<T, Each>()>()...};
  }
};

}  // namespace bulwark::detail
