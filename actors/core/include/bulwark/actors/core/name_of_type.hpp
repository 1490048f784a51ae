// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <array>
#include <string_view>

namespace bulwark::detail {

/// As the compiler spells it: "shop::order".
template <class T>
consteval std::string_view name_of_type() {
  const std::string_view whole = __PRETTY_FUNCTION__;  // "... [with T = shop::order; ...]"
  const auto from = whole.substr(whole.find("T = ") + 4);
  return from.substr(0, std::min(from.find(';'), from.size() - 1));
}

/// The same, ended by a zero.
template <class T>
inline constexpr auto ended_name_of_type = [] {
  std::array<char, name_of_type<T>().size() + 1> text{};
  std::ranges::copy(name_of_type<T>(), text.begin());
  return text;
}();

/// Without its namespaces: "order".
template <class T>
consteval std::string_view short_name_of_type() {
  const auto whole = name_of_type<T>();
  return whole.substr(whole.rfind(':', whole.find('<')) + 1);
}

}  // namespace bulwark::detail
