// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <vector>

#include "bulwark/actors/core/call_limiter.hpp"
#include "bulwark/actors/declared_messages.hpp"

/// A caller sends these messages to the policy's actor on its node, which sends them on to the cluster's
/// limiter. Fields may only be appended.
namespace bulwark::policy_actors {

struct permit_decision {
  call_rejection rejection = call_rejection::none;
  std::int64_t retry_after_ns = 0;
};

struct acquire_permit {
  using answer = permit_decision;
  std::uint64_t call = 0;  ///< The caller draws this at random, so that it can release it without an answer.
  std::uint64_t caller = 0;  ///< This is a hash.
  std::int64_t timeout_ns = 0;
  bool is_hedge = false;
};

struct release_permit {
  using answer = bool;  ///< Says whether a failed call may be retried.
  std::uint64_t call = 0;
  call_verdict verdict = call_verdict::inconclusive;
};

/// Lists the calls of a node.
struct renew_permits {
  using answer = bool;
  std::vector<std::uint64_t> running{};
  std::vector<std::uint64_t> waiting{};
};

}  // namespace bulwark::policy_actors

BULWARK_MESSAGES_UNREGISTERED(bulwark::policy_actors, 10, permit_decision, acquire_permit, release_permit,
                              renew_permits)
