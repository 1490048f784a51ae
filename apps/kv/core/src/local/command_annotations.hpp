// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string_view>
#include <vector>
#include "bulwark/kv/core/commands.hpp"

/// Clients expect COMMAND to return these annotations, and route and retry by them. The store does not use
/// them. tests/cluster/store/like_redis.py compares them with a real Redis.
namespace bulwark::kv {

using annotations = std::vector<std::string_view>;

[[nodiscard]] annotations flags_of_command(const command_spec& spec);
[[nodiscard]] annotations tips_of_command(std::string_view name);
/// Returns the flags of each key specification.
[[nodiscard]] std::vector<annotations> key_flags_of_command(const command_spec& spec);

}  // namespace bulwark::kv
