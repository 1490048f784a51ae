// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/fwd.hpp>

#include "bulwark/actors/core/packed_value.hpp"

namespace bulwark::consensus::keys {

/// Encodes an answer that once::pack_answer() does not take, which is usually an error.
[[nodiscard]] packed pack_other_answer(caf::actor_system& system, const caf::message& answer);
/// Returns the answer to a repeated request.
[[nodiscard]] caf::message replay_answer(caf::actor_system& system, const packed& remembered);

}  // namespace bulwark::consensus::keys
