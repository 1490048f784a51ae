// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <optional>
#include <utility>
#include <variant>

namespace bulwark::detail {

template <class T>
inline constexpr bool is_optional = false;
template <class T>
inline constexpr bool is_optional<std::optional<T>> = true;

template <class T>
inline constexpr bool is_variant = false;
template <class... Types>
inline constexpr bool is_variant<std::variant<Types...>> = true;

/// Calls `visit` with the index of each alternative of a variant, as a std::integral_constant.
template <class Variant, class Visit>
void for_each_alternative(Visit visit) {
  const auto visit_all = [&]<std::size_t... Index>(std::index_sequence<Index...>) {
    (visit(std::integral_constant<std::size_t, Index>{}), ...);
  };
  visit_all(std::make_index_sequence<std::variant_size_v<Variant>>{});
}

/// Makes the variant hold the default value of an alternative. Returns false if it has no such alternative.
template <class Variant>
bool select_alternative(Variant& value, std::size_t wanted) {
  for_each_alternative<Variant>([&](auto index) {
    if (index == wanted) value.template emplace<index>();
  });
  return wanted < std::variant_size_v<Variant>;
}

}  // namespace bulwark::detail
