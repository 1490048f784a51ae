// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <cstdint>

namespace bulwark::kv {

/// The numbers are sent between nodes.
enum class subscription_kind : std::uint8_t { channel, shard, pattern };

inline constexpr std::array subscription_kinds{subscription_kind::channel, subscription_kind::shard,
                                               subscription_kind::pattern};

}  // namespace bulwark::kv
