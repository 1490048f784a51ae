// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "bulwark/actors/core/wire.hpp"
#include "bulwark/actors/message_schemas.hpp"

namespace bulwark {

/// Encodes messages for a program with the same message_schemas_fingerprint(). A declared struct is named by
/// a number and bypasses CAF's serializer, which is several times slower. It is not thread-safe. This header
/// is internal and is not installed.
class compact_messages {
 public:
  explicit compact_messages(caf::actor_system& system) : system_{system} {}

  /// Leaves `out` unchanged if the message cannot go to another node.
  [[nodiscard]] caf::error append(std::string& out, const caf::message& content);
  /// Returns nothing if the message cannot be decoded. The reader is behind it even then.
  [[nodiscard]] std::optional<caf::message> take(wire_reader& in);

 private:
  struct known_type {
    detail::part_type type;
    std::uint64_t number;
    const detail::message_codec* codec;  ///< This is null for a type that is left to CAF.
  };

  [[nodiscard]] const known_type& type_of(const caf::message& content);
  [[nodiscard]] const detail::message_codec* codec_of(std::uint64_t number);

  caf::actor_system& system_;
  std::vector<known_type> written_, read_;
};

}  // namespace bulwark
