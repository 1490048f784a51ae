// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string_view>

#include "bulwark/kv/core/commands.hpp"

namespace bulwark::kv {

/// A part of what an entry of the log means.
inline constexpr std::size_t channel_bytes_max = 512;

/// Nodes speak there by themselves, and clients listen there just when there is no leader to ask.
[[nodiscard]] inline bool is_of_sentinel(std::string_view name) {
  const bool has_sign =
      name.size() > 1 && (name[0] == '+' || name[0] == '-') && name[1] >= 'a' && name[1] <= 'z';
  return has_sign || name.starts_with("[-+]") || name == "switch-master";
}

/// Whether the command subscribes to something that clients publish. `arguments`: those behind the name.
[[nodiscard]] bool subscribes_to_messages(const command_spec& spec, arguments_view arguments);

}  // namespace bulwark::kv
