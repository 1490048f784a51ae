// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <bitset>
#include <caf/actor.hpp>

#include "bulwark/consensus/core/key_messages.hpp"

namespace bulwark::consensus::keys {

using shard_set = std::bitset<shard_count>;

/// Returns the shards whose keys this host may run now. It reads the actor's state directly, so only a test
/// in virtual time may call it.
[[nodiscard]] shard_set served_shards(const caf::actor& host);

}  // namespace bulwark::consensus::keys
