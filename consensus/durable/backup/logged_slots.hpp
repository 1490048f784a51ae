// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "bulwark/actors/core/wire.hpp"
#include "bulwark/consensus/core/configuration.hpp"

/// An archive stores consecutive slots of a log as the number of each slot's commands (u32), followed by
/// their payloads with their lengths (u32).
namespace bulwark::consensus {

/// A change of the group's voters is stored as a slot without commands, because no state machine gets it.
inline void append_logged_slot(std::string& slots, const value& chosen) {
  wire_writer out{slots};
  if (is_configuration(chosen)) return out.put(std::uint32_t{0});
  out.put(static_cast<std::uint32_t>(chosen.commands.size()));
  for (const auto& entry : chosen.commands) out.put_bytes(entry.payload);
}

/// Removes the first slot, and returns its payloads. Returns nullopt if there is no whole slot.
[[nodiscard]] inline std::optional<std::vector<std::string_view>> take_logged_slot(std::string_view& slots) {
  wire_reader in{slots};
  std::vector<std::string_view> payloads(in.take_count(sizeof(std::uint32_t)));
  for (auto& payload : payloads) in.get_bytes(payload);
  if (!in.good()) return std::nullopt;
  slots.remove_prefix(slots.size() - in.left());
  return payloads;
}

}  // namespace bulwark::consensus
