// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "key_actors.hpp"

namespace bulwark::consensus::keys {

// These find keyed actors that wait for each other, by edge chasing (Chandy, Misra and Haas, 1983).

/// Sends a probe for the calls of keyed handlers that have been waiting behind a turn.
void probe_blocked_requests(const host_context& context, const key_actors& actors);
/// Passes the probe on, or fails its request if it has gone round a cycle.
void follow_probe(const host_context& context, key_activation& activation,
                  const key_control::deadlock_probe& probe);

}  // namespace bulwark::consensus::keys
