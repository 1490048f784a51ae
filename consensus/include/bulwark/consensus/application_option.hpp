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

/// An option of an application. A node accepts it as `--NAME VALUE` on the command line and as `NAME = VALUE`
/// in its configuration file.
struct application_option {
  std::string name;
  std::string help;
  /// The help shows this default. It is empty for a string option, whose value may be a secret.
  std::string shown_default{};
  /// Stores the value, or throws a std::invalid_argument that says what was expected.
  std::function<void(const std::string& value)> set{};
  bool is_flag = false;  ///< If a flag is given without a value, `set` receives "true".
};

/// Returns an option that sets `variable`, which must be a string, a number or a bool and must stay valid
/// while the program runs. The variable is set before any child is created, and its initial value is the
/// default.
template <class T>
[[nodiscard]] application_option bind_option(std::string name, T& variable, std::string help) {
  application_option option{std::move(name), std::move(help)};
  if constexpr (std::is_same_v<T, std::string>) {
    option.set = [&variable](const std::string& value) { variable = value; };
  } else if constexpr (std::is_same_v<T, bool>) {
    option.is_flag = true;
    option.set = [&variable](const std::string& value) {
      if (value != "true" && value != "false") throw std::invalid_argument{"expected true or false"};
      variable = value == "true";
    };
  } else {
    static_assert(std::is_arithmetic_v<T>, "an option is a std::string, a number or a bool");
    option.shown_default = std::to_string(variable);
    option.set = [&variable](const std::string& value) {
      const auto [end, code] = std::from_chars(value.data(), value.data() + value.size(), variable);
      if (code == std::errc{} && end == value.data() + value.size()) return;
      if (std::is_floating_point_v<T>) throw std::invalid_argument{"expected a number"};
      throw std::invalid_argument{"expected a whole number, " +
                                  std::to_string(std::numeric_limits<T>::min()) + " to " +
                                  std::to_string(std::numeric_limits<T>::max())};
    };
  }
  return option;
}

}  // namespace bulwark
