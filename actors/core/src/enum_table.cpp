// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/core/enum_table.hpp"

#include <algorithm>
#include <charconv>

namespace bulwark::detail {

enum_table name_enumerators(std::string_view names, const std::vector<std::int64_t>& values) {
  enum_table table;
  for (const auto value : values) {
    auto name = names.substr(0, names.find(','));
    names.remove_prefix(std::min(names.size(), name.size() + 1));
    name = name.substr(0, name.find_last_not_of(' ') + 1);
    table.push_back({name.substr(name.find_last_of(" :") + 1), value});
  }
  return table;
}

std::string enum_annotation(const enum_table& table) {
  std::string text;
  for (const auto& [name, value] : table)
    text.append(":").append(name).append("=").append(std::to_string(value));
  return text;
}

enum_table enum_table_in(std::string_view label) {
  enum_table table;
  for (auto equals = label.find('='); equals != std::string_view::npos;
       equals = label.find('=', equals + 1)) {
    const auto start = label.rfind(':', equals) + 1;
    table.push_back({label.substr(start, equals - start)});
    std::from_chars(label.data() + equals + 1, label.data() + label.size(), table.back().value);
  }
  return table;
}

}  // namespace bulwark::detail
