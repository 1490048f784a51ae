// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "link_messages.hpp"

namespace bulwark {

/// The frames in which CAF brings packets from one actor to one of another node, written and read without
/// CAF. It would look up the type of each by name, and go through a virtual call for each field; but all
/// before the fields is the same in every frame, apart from its length.
class packet_frames {
 public:
  packet_frames(caf::actor_system& system, caf::actor_id from, caf::actor_id to);

  [[nodiscard]] std::string frame_of(const wire::packet& packet) const;

  /// Whether it is such a frame that has this header. `behind`: its payload, as far as that has come; false
  /// if it is too little to tell.
  [[nodiscard]] bool is_announced(std::string_view header, std::string_view behind) const;

  /// None if it is malformed. @pre is_announced
  [[nodiscard]] std::optional<wire::packet> packet_in(std::string_view payload) const;

 private:
  std::string header_;  ///< of any length
  std::string type_;    ///< what a payload begins with
};

}  // namespace bulwark
