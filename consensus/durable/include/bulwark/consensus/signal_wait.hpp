// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/core/time.hpp"

// This header is internal and is not installed.

namespace bulwark::consensus::workflows {

/// Every signal waits at least this long for its workflow to exist. A signal that answers the reply of a
/// keyed actor can overtake the start in that actor's outbox.
inline constexpr duration signal_wait_min = std::chrono::milliseconds{100};

}  // namespace bulwark::consensus::workflows
