// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <array>
#include <caf/all.hpp>
#include <string_view>
#include <utility>

#include "bulwark/actors/handling_scope.hpp"
#include "runtime/message_types.hpp"

BULWARK_DETAIL_COMMON_MESSAGE_STORAGE()

namespace bulwark {

namespace {

/// CAF identifies its built-in types by number, and does not use their C++ names.
std::string_view builtin_text(std::uint16_t number) {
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
  return found == names.end() ? "a type of CAF" : found->second;
}

}  // namespace

std::string part_type_text(caf::rtti_pair type) {
  return type.second ? type_text(*type.second) : std::string{builtin_text(type.first)};
}

std::string_view handling_scope::type() const noexcept {
  return type_.second ? type_.second->name() : builtin_text(type_.first);
}

bool can_travel(const caf::actor_system& system, caf::rtti_pair type) {
  return type.first != 0 || !type.second || system.config().type_names_by_rtti.contains(*type.second);
}

}  // namespace bulwark
