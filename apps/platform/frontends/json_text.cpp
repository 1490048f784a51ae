// SPDX-License-Identifier: BSD-3-Clause
#include "json_text.hpp"

#include <nlohmann/json.hpp>
#include <utility>

namespace bulwark {

namespace {

constexpr int json_depth_max = 64;

// NOLINTBEGIN(misc-no-recursion): as deep as the value

json_value taken_from(nlohmann::json& from, int depth) {
  if (depth > json_depth_max) throw json_mismatch{"this JSON is nested deeper than 64 levels"};
  if (from.is_boolean()) return {from.get<bool>()};
  if (from.is_number_unsigned()) return {from.get<std::uint64_t>()};
  if (from.is_number_integer()) return {from.get<std::int64_t>()};
  if (from.is_number()) return {from.get<double>()};
  if (from.is_string()) return {std::move(from.get_ref<std::string&>())};
  if (from.is_array()) {
    json_value::list all;
    for (auto& one : from) all.push_back(taken_from(one, depth + 1));
    return {std::move(all)};
  }
  if (!from.is_object()) return {};
  json_value::object all;
  for (auto& [name, one] : from.get_ref<nlohmann::json::object_t&>())
    all.push_back({name, taken_from(one, depth + 1)});
  return {std::move(all)};
}

nlohmann::ordered_json to_be_written(const json_value& what) {
  using written = nlohmann::ordered_json;
  const auto convert = []<class Part>(const Part& one) -> written {
    if constexpr (std::is_same_v<Part, json_value::list>) {
      written::array_t all;
      for (const auto& each : one) all.push_back(to_be_written(each));
      return all;
    } else if constexpr (std::is_same_v<Part, json_value::object>) {
      written::object_t all;
      all.reserve(one.size());
      for (const auto& [name, each] : one) all.emplace_back(name, to_be_written(each));
      return all;
    } else if constexpr (std::is_same_v<Part, std::monostate>) {
      return nullptr;
    } else {
      return one;
    }
  };
  return std::visit(convert, what.is);
}

// NOLINTEND(misc-no-recursion)

}  // namespace

json_value read_json(std::string_view text) {
  nlohmann::json read;
  try {
    read = nlohmann::json::parse(text);
  } catch (const nlohmann::json::exception& problem) {
    const std::string_view said = problem.what();  // "[json.exception.parse_error.101] parse error at ..."
    throw json_mismatch{"this is no JSON:" + std::string{said.substr(said.find(']') + 1, 300)}};
  }
  return taken_from(read, 0);
}

std::string json_text_of(const json_value& what) {
  return to_be_written(what).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

}  // namespace bulwark
