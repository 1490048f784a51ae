// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <charconv>
#include <functional>
#include <limits>
#include <stdexcept>
#include <string>
#include <type_traits>
#include <utility>

namespace bulwark {

/// `--NAME VALUE` for a node, and `NAME = VALUE` in its file.
struct application_option {
  std::string name;
  std::string help;
  std::string shown_default{};  ///< in the help; never that of a text, which may be a secret
  /// Throws std::invalid_argument that says what was expected.
  std::function<void(const std::string& value)> set{};
  bool is_flag = false;  ///< without a value it gets "true"
};

/// One that sets a variable, which is a text, a number or a bool and outlives the program. It is set before
/// any child is made; what it holds until then is the default.
template <class T>
[[nodiscard]] application_option bind_option(std::string name, T& variable, std::string help) {
  application_option made{std::move(name), std::move(help)};
  if constexpr (std::is_same_v<T, std::string>) {
    made.set = [&variable](const std::string& value) { variable = value; };
  } else if constexpr (std::is_same_v<T, bool>) {
    made.is_flag = true;
    made.set = [&variable](const std::string& value) {
      if (value != "true" && value != "false") throw std::invalid_argument{"expected true or false"};
      variable = value == "true";
    };
  } else {
    static_assert(std::is_arithmetic_v<T>, "an option is a std::string, a number or a bool");
    made.shown_default = std::to_string(variable);
    made.set = [&variable](const std::string& value) {
      const auto [end, code] = std::from_chars(value.data(), value.data() + value.size(), variable);
      if (code == std::errc{} && end == value.data() + value.size()) return;
      if (std::is_floating_point_v<T>) throw std::invalid_argument{"expected a number"};
      throw std::invalid_argument{"expected a whole number, " +
                                  std::to_string(std::numeric_limits<T>::min()) + " to " +
                                  std::to_string(std::numeric_limits<T>::max())};
    };
  }
  return made;
}

}  // namespace bulwark
