// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

// NOLINTBEGIN(bugprone-macro-parentheses): the argument is a type
/// Makes JSON show an enum by the names of its enumerators, and makes a change of their values a schema
/// error. Use it in the namespace of the enum, before any other code uses the enum.
///
///     BULWARK_ENUM(stage, open, closed)
#define BULWARK_ENUM(Enum, ...)                                                           \
  [[maybe_unused]] inline ::bulwark::detail::enum_table bulwark_enum_table(const Enum*) { \
    using enum Enum;                                                                      \
    return ::bulwark::detail::make_enum_table<Enum>(#__VA_ARGS__, {__VA_ARGS__});         \
  }
// NOLINTEND(bugprone-macro-parentheses)

namespace bulwark::detail {

struct enum_entry {
  std::string_view name;
  std::int64_t value = 0;
};
using enum_table = std::vector<enum_entry>;

template <class T>
concept named_enum = requires(const T* value) {
  bulwark_enum_table(value);
};

/// `names` are separated by commas, and must outlive the table.
[[nodiscard]] enum_table name_enumerators(std::string_view names, const std::vector<std::int64_t>& values);

template <class Enum>
[[nodiscard]] enum_table make_enum_table(std::string_view names, std::initializer_list<Enum> enumerators) {
  std::vector<std::int64_t> values;
  for (const auto enumerator : enumerators) values.push_back(static_cast<std::int64_t>(enumerator));
  return name_enumerators(names, values);
}

template <named_enum Enum>
[[nodiscard]] const enum_table& enum_table_of() {
  static const auto table = bulwark_enum_table(static_cast<const Enum*>(nullptr));
  return table;
}

/// Returns what follows the integer type in a schema's label, such as ":open=0:closed=1".
[[nodiscard]] std::string enum_annotation(const enum_table& table);
/// Reads such a label. The table is empty for any other label.
[[nodiscard]] enum_table enum_table_in(std::string_view label);

}  // namespace bulwark::detail
