// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "bulwark/actors/cluster_time.hpp"
#include "bulwark/consensus/replicated_payloads.hpp"

namespace bulwark::consensus {

/// Marks a command for a library_state whose new fields were dropped. Those states use no random numbers.
inline constexpr std::uint64_t dropped_fields_seed = 0xd209'9ed0'f1e1'd500;

/// A decoded command for a replicated_machine. Its views point into the payload.
struct command_envelope {
  std::uint16_t kind = 0;
  std::uint64_t now_ms = 0;
  std::uint64_t seed = 0;
  std::uint8_t in_session = 0;
  session_key session{};
  std::optional<std::string_view> form{};  ///< The layout is absent before the first agreement.
  std::string_view body{};
};
struct query_envelope {
  std::uint16_t kind = 0;
  std::optional<std::string_view> form{};
  std::string_view body{};
};

[[nodiscard]] std::optional<command_envelope> read_command(std::string_view payload);
[[nodiscard]] std::optional<query_envelope> read_query(std::string_view payload);

/// Returns the timestamp for a new command, in Unix milliseconds.
[[nodiscard]] inline std::uint64_t command_time() {
  return static_cast<std::uint64_t>(cluster_time().earliest_ms);
}

/// Returns whether the body of the command is a forms_word.
[[nodiscard]] bool is_negotiation_message(const command_envelope& decoded);

}  // namespace bulwark::consensus
