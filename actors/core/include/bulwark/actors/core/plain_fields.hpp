// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <cstddef>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

/// Provides compile-time reflection on the fields of a plain struct and their names. A plain struct is an
/// aggregate without base classes, C arrays, references and bit fields.
namespace bulwark::detail {

inline constexpr std::size_t plain_fields_max = 28;

struct any_field {
  template <class T>
  operator T() const;  // NOLINT: it must convert to the type of any field
};

template <class T, class... Given>
consteval std::size_t count_fields() {
  if constexpr (sizeof...(Given) <= plain_fields_max && requires { T{Given{}..., any_field{}}; })
    return count_fields<T, Given..., any_field>();
  else
    return sizeof...(Given);
}

/// Calls `visit` with all fields of `object`.
template <class T, class Visit>
constexpr decltype(auto) with_fields(T& object, Visit&& visit) {
  constexpr auto count = count_fields<std::remove_const_t<T>>();
  static_assert(count <= plain_fields_max,
                "this struct has more than 28 fields: move some of them into a nested struct");
#define BULWARK_WITH_FIELDS(number, ...) \
  if constexpr (count == (number)) {     \
    auto& [__VA_ARGS__] = object;        \
    return visit(__VA_ARGS__);           \
  }
  if constexpr (count == 0 || count > plain_fields_max) return visit();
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
  BULWARK_WITH_FIELDS(25, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s, t, u, v, w, x, y)
  BULWARK_WITH_FIELDS(26, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s, t, u, v, w, x, y, z)
  BULWARK_WITH_FIELDS(27, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s, t, u, v, w, x, y, z, A)
  BULWARK_WITH_FIELDS(28, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s, t, u, v, w, x, y, z, A, B)
#undef BULWARK_WITH_FIELDS
}

/// Holds a T that is never constructed. Only the addresses of its fields are used.
template <class T>
union unmade {
  constexpr unmade() : nothing{} {}
  constexpr ~unmade() {}  // NOLINT: a default one would be deleted
  char nothing;
  T value;
};
template <class T>
inline constinit const unmade<T> never_made{};

/// clang accepts the address of a field as a template argument only if it is wrapped in a struct.
template <class Field>
struct field_address {
  const Field* at;
};

/// Returns the last identifier in the compiler's spelling of the address.
template <auto Address>
consteval auto name_of_field() {
  const std::string_view signature = __PRETTY_FUNCTION__;
  const auto trimmed = signature.substr(0, signature.find_last_not_of(")}]") + 1);
  return trimmed.substr(trimmed.find_last_of(":.") + 1);
}

template <class T, std::size_t Index>
consteval auto address_of_field() {
  return with_fields(never_made<T>.value, [](const auto&... fields) {
    const auto* field = std::get<Index>(std::tuple{&fields...});
    return field_address<std::remove_cvref_t<decltype(*field)>>{field};
  });
}

template <class T>
struct field_names {
  static std::string_view of(std::size_t index) {
    static constexpr auto names = list(std::make_index_sequence<count_fields<T>()>{});
    return names[index];
  }

 private:
  template <std::size_t... Index>
  static consteval auto list(std::index_sequence<Index...>) {
    return std::array<std::string_view, sizeof...(Index) + 1>{
        name_of_field<address_of_field<T, Index>()>()...};
  }
};

}  // namespace bulwark::detail
