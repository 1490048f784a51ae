// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <array>
#include <string_view>

namespace bulwark::detail {

/// Returns the name of T as the compiler spells it, such as "shop::order".
template <class T>
consteval std::string_view name_of_type() {
  const std::string_view signature = __PRETTY_FUNCTION__;  // "... [with T = shop::order; ...]"
  const auto suffix = signature.substr(signature.find("T = ") + 4);
  return suffix.substr(0, std::min(suffix.find(';'), suffix.size() - 1));
}

/// Holds the same name as a null-terminated string.
template <class T>
inline constexpr auto ended_name_of_type = [] {
  std::array<char, name_of_type<T>().size() + 1> text{};
  std::ranges::copy(name_of_type<T>(), text.begin());
  return text;
}();

/// Returns the name of T without its namespaces, such as "order".
template <class T>
consteval std::string_view short_name_of_type() {
  const auto name = name_of_type<T>();
  return name.substr(name.rfind(':', name.find('<')) + 1);
}

}  // namespace bulwark::detail
