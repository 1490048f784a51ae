// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "bulwark/actors/object_schema.hpp"

/// Lets messages travel between releases of an application. CAF's encoding has no schema, so it is only used
/// as it is between nodes whose message schemas are equal.
namespace bulwark {

/// Returns a hash of the schemas of all messages of this program. It is never 0.
[[nodiscard]] std::uint64_t message_schemas_fingerprint();

/// Replaces the application's values in a message by their bytes and schemas. Throws schema_error.
[[nodiscard]] caf::message attach_schemas(caf::actor_system& system, const caf::message& content);
/// Reverses attach_schemas(), with the types of this program. Throws schema_error.
[[nodiscard]] caf::message resolve_schemas(caf::actor_system& system, const caf::message& content);

/// Returns the names of the types in a message.
[[nodiscard]] std::string message_type_names(const caf::message& content);

namespace detail {

struct message_codec {
  const form_ptr& (*schema)();
  bool (*matches)(const caf::message& content, std::size_t index);
  bool (*write)(form_writer& out, const caf::message& content, std::size_t index);
  /// Returns an empty message on failure.
  caf::message (*read)(form_reader& in, const form_part* written);
};

void add_message_codec(std::string_view type, const message_codec& codec);

template <class T>
void add_message_schema() {
  constexpr char kind = kind_of<form_teller, T>();
  constexpr bool may_have_fields = kind == '(' || kind == '[' || kind == '<' || kind == '{';
  if constexpr (may_have_fields && !caf::allowed_unsafe_message_type<T>::value) {
    const auto matches = [](const caf::message& content, std::size_t index) {
      return content.match_element<T>(index);
    };
    const auto write = [](form_writer& out, const caf::message& content, std::size_t index) {
      return out.follow(unlocked(content.get_as<T>(index)), nullptr);
    };
    const auto read = [](form_reader& in, const form_part* written) {
      T value{};
      if (!in.follow(value, written)) return caf::message{};
      return message_from(value);
    };
    add_message_codec(caf::type_name<T>::value, {&form_of<T>, matches, write, read});
  }
}

/// The library's own messages are left out: they only ever get fields at their very end.
template <class Block>
void add_message_schemas() {
  if constexpr (Block::begin >= caf::first_custom_type_id + 1000) {
    const auto add_all = []<std::size_t... Index>(std::index_sequence<Index...>) {
      (add_message_schema<typename caf::type_by_id<Block::begin + Index>::type>(), ...);
    };
    add_all(std::make_index_sequence<Block::end - Block::begin>{});
  }
}

}  // namespace detail

}  // namespace bulwark
