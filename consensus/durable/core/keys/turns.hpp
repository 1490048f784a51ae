// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "host_parts.hpp"
#include "turn_result.hpp"

namespace bulwark::consensus::keys {

// These take one request through its turn. A turn's changes are kept as a whole, or its actor is stopped.

/// Runs the request's handler, unless the host can answer by itself.
void begin_turn(host_parts& host, key_activation& activation, key_request_ptr request);
/// These two need a busy actor.
void finish_turn(host_parts& host, key_activation& activation, turn_result result);
void abort_turn(host_parts& host, key_activation& activation, const key_reply& cause,
                bool is_node_lost = false);
/// Commits or aborts the key's turn if its checks have ended; see turn_checks.
void resume_turn(host_parts& host, key_activation& activation);

/// Answers a collection_lookup once the key is saved.
void show_collection(host_parts& host, key_activation& activation, key_request_ptr request);

/// Ends a request that has no actor any more. A reminder is retried, and a transaction loses its hold.
void fail_request(host_parts& host, key_activation& activation, key_request_ptr request,
                  const key_reply& cause, bool is_node_lost = false);

/// Returns whether a finish_watch has nothing to wait for.
[[nodiscard]] bool is_finished(const kept_key& stored);

}  // namespace bulwark::consensus::keys
