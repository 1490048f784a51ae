// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "link_messages.hpp"

namespace bulwark {

/// Encodes and decodes the CAF frames that carry packets between two actors on different nodes, without
/// calling CAF. CAF would look up the type by name for each frame and make a virtual call for each field,
/// although everything before the fields is the same in every frame, except for the length.
class packet_frames {
 public:
  packet_frames(caf::actor_system& system, caf::actor_id from, caf::actor_id to);

  [[nodiscard]] std::string frame_of(const wire::packet& packet) const;

  /// Returns whether the header starts such a frame. `lookahead` is the part of the payload that has arrived.
  /// The result is false if that is too short to decide.
  [[nodiscard]] bool is_announced(std::string_view header, std::string_view lookahead) const;

  /// Decodes a payload, or returns nothing if it is malformed. @pre is_announced()
  [[nodiscard]] std::optional<wire::packet> packet_in(std::string_view payload) const;

 private:
  std::string header_;  ///< Its length field is set for each frame.
  std::string type_;    ///< Every payload starts with these bytes.
};

}  // namespace bulwark
