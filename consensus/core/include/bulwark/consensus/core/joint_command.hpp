// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace bulwark::consensus {

// This header is internal and is not installed.

/// A guard is a number that named_machines keeps for an owner. It never returns to an earlier value, so an
/// owner can make commands depend on it, and later make sure that none of them will be applied any more.
struct guard_value {
  std::uint64_t owner = 0;
  std::uint64_t value = 0;  ///< No guard has the value 0.

  friend bool operator==(const guard_value&, const guard_value&) = default;
};

/// Carries commands for several states of named_machines, of which all or none are applied. That depends only
/// on guards and not on any state, so a replica whose program lacks one of the states reaches the same
/// verdict.
struct joint_command {
  struct part {
    std::string state;
    std::string payload;
  };

  std::vector<guard_value> required{};   ///< Nothing happens unless the guards have these values.
  std::vector<std::uint64_t> revoked{};  ///< The guards of these owners are deleted.
  std::vector<std::uint64_t> wanted{};   ///< Then these owners get guards, unless they have them.
  std::vector<part> parts{};
};

struct joint_reply {
  bool is_applied = false;
  std::vector<std::uint64_t> guards{};  ///< The value for each of joint_command::wanted.
  std::vector<std::string> replies{};   ///< The reply to each part.
};

/// Returns the payload of a write to named_machines.
[[nodiscard]] std::string joint_payload(const joint_command& command);
/// Returns nothing for a reply that comes from another layer, such as that of a paused partition.
[[nodiscard]] std::optional<joint_reply> read_joint_reply(std::string_view reply);

}  // namespace bulwark::consensus
