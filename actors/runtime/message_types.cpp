// SPDX-License-Identifier: BSD-3-Clause
#include "message_types.hpp"

#include <algorithm>
#include <array>
#include <caf/all.hpp>
#include <cstddef>
#include <string_view>
#include <utility>

#include "bulwark/actors/compat.hpp"

namespace bulwark {

namespace {

/// CAF numbers the types that it knows by itself, and tells their names in a notation of its own.
std::string builtin_text(std::uint16_t number) {
  using named = std::pair<std::uint16_t, std::string_view>;
  static constexpr std::array names{
      named{caf::type_nr<bool>::value, "bool"},
      named{caf::type_nr<std::int8_t>::value, "std::int8_t"},
      named{caf::type_nr<std::int16_t>::value, "std::int16_t"},
      named{caf::type_nr<std::int32_t>::value, "int"},
      named{caf::type_nr<std::int64_t>::value, "std::int64_t"},
      named{caf::type_nr<std::uint8_t>::value, "std::uint8_t"},
      named{caf::type_nr<std::uint16_t>::value, "std::uint16_t"},
      named{caf::type_nr<std::uint32_t>::value, "unsigned"},
      named{caf::type_nr<std::uint64_t>::value, "std::uint64_t"},
      named{caf::type_nr<float>::value, "float"},
      named{caf::type_nr<double>::value, "double"},
      named{caf::type_nr<std::string>::value, "std::string"},
      named{caf::type_nr<caf::atom_value>::value, "caf::atom_value"},
      named{caf::type_nr<caf::unit_t>::value, "void"},
      named{caf::type_nr<caf::message>::value, "caf::message"},
      named{caf::type_nr<caf::error>::value, "caf::error"},
      named{caf::type_nr<caf::strong_actor_ptr>::value, "caf::strong_actor_ptr"},
  };
  const auto found = std::ranges::find(names, number, &named::first);
  return found == names.end() ? "a type of CAF" : std::string{found->second};
}

}  // namespace

std::string part_type_text(caf::rtti_pair type) {
  return type.second ? type_text(*type.second) : builtin_text(type.first);
}

std::string types_text(const caf::type_erased_tuple& content) {
  if (content.empty()) return "a message without content, or of a type that is not registered here";
  std::string text;
  for (std::size_t at = 0; at < content.size(); ++at) {
    if (at > 0) text += ", ";
    text += part_type_text(content.type(at));
  }
  return text;
}

const std::type_info* find_unregistered(const caf::actor_system& system,
                                        const caf::type_erased_tuple& content) {
  const auto& registered = system.config().type_names_by_rtti;
  for (std::size_t at = 0; at < content.size(); ++at) {
    const auto [number, type] = content.type(at);
    const std::type_info* inside = nullptr;
    if (number == caf::type_nr<caf::message>::value)
      inside = find_unregistered(system, content.get_as<caf::message>(at));
    else if (number == caf::type_nr<caf::error>::value && content.get_as<caf::error>(at))
      inside = find_unregistered(system, content.get_as<caf::error>(at).context());
    else if (number == 0 && type && !registered.contains(std::type_index{*type}))
      return type;
    if (inside) return inside;
  }
  return nullptr;
}

caf::error unregistered_error(const std::type_info& type) {
  const auto name = type_text(type);
  return caf::make_error(caf::sec::unknown_type,
                         "no other node understands " + name + ": add CAF_ADD_TYPE_ID(…, (" + name +
                             ")) to a type id block, and that block to the messages of all nodes (in "
                             "`configure` of a program)");
}

}  // namespace bulwark
