// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <vector>

#include "bulwark/consensus/core/transaction_arbiter.hpp"
#include "bulwark/consensus/key_control.hpp"

namespace bulwark::consensus::arbitration {

/// This keyed service has one arbiter for each named transaction.
inline constexpr const char* arbiter_service = "bulwark.transactions";

/// The answer is the decision if there is one. Otherwise it has only the arbiter's token.
struct open_attempt {
  using answer = decision;
  std::uint64_t number = 0;
};

/// The answer is the decision, which may be that of another attempt, or none if this attempt is closed.
struct propose {
  using answer = decision;
  decision proposal{};
  std::vector<keys::outgoing> outbox{};
};

/// The answer says whether the attempt has committed.
struct resolve {
  using answer = bool;
  keys::attempt_id attempt{};
};

}  // namespace bulwark::consensus::arbitration

BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::arbitration, 185, decision, open_attempt, propose, resolve)
