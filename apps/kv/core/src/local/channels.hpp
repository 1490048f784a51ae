// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string_view>

#include "bulwark/kv/core/commands.hpp"

namespace bulwark::kv {

/// This limit affects the result of a log entry, so it must not change.
inline constexpr std::size_t channel_bytes_max = 512;

/// Returns whether the name is a Sentinel channel. Nodes publish there without the log, because clients
/// subscribe there precisely when there is no leader.
[[nodiscard]] inline bool is_sentinel_channel(std::string_view name) {
  const bool has_sign =
      name.size() > 1 && (name[0] == '+' || name[0] == '-') && name[1] >= 'a' && name[1] <= 'z';
  return has_sign || name.starts_with("[-+]") || name == "switch-master";
}

/// Returns whether the command subscribes to messages that clients publish. `arguments` excludes the command
/// name.
[[nodiscard]] bool subscribes_to_messages(const command_spec& spec, arguments_view arguments);

}  // namespace bulwark::kv
