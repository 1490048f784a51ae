// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// Defines the frames that pace a connection. They have the size and the length field of CAF's headers, and a
/// type that CAF does not use. See docs/protocol.md#pacing.
namespace bulwark {

/// Frames of one class keep their order. Urgent frames go first, and the other two classes take turns.
enum class traffic_class : std::uint8_t { packets, messages, urgent };
inline constexpr std::size_t paced_classes = 2;

inline constexpr std::size_t fragment_bytes_max = 64u << 10;

struct pacing_header {
  enum class kind : std::uint8_t {
    ping = 0xb1,      ///< The receiver returns `value` in a pong.
    pong = 0xb2,      ///< The sender has read everything before the ping with this `value`.
    fragment = 0xb3,  ///< The payload continues the frames of the traffic_class `value`.
  };

  kind type;
  std::uint64_t value = 0;
  std::uint32_t payload_bytes = 0;

  /// Returns nothing for a header of CAF. @pre `header` has frame_header_bytes.
  [[nodiscard]] static std::optional<pacing_header> parse(std::string_view header);
  [[nodiscard]] bool is_valid() const;
  void append_to(std::string& out) const;
};

}  // namespace bulwark
