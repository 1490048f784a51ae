// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <vector>

#include "bulwark/consensus/core/commit_offer.hpp"
#include "bulwark/consensus/core/transaction_arbiter.hpp"
#include "bulwark/consensus/replicated_keys.hpp"

namespace bulwark::consensus::arbitration {

/// This keyed service has one arbiter for each named transaction.
inline constexpr const char* arbiter_service = "bulwark.transactions";

/// The answer is the decision if there is one. Otherwise it has only the arbiter's token.
struct open_attempt {
  using answer = decision;
  std::uint64_t number = 0;
};

/// A proposal travels without a schema, so its entries keep their first layout. The arbiter adds the trace.
struct proposed_entry {
  keys::outgoing entry{};
};
BULWARK_OBJECT(proposed_entry, BULWARK_FIELD(entry.kind), BULWARK_FIELD(entry.service),
               BULWARK_FIELD(entry.key), BULWARK_FIELD(entry.type), BULWARK_FIELD(entry.value),
               BULWARK_FIELD(entry.due_ms), BULWARK_FIELD(entry.priority), BULWARK_FIELD(entry.attempt),
               BULWARK_FIELD(entry.position))

/// The answer is the decision, which may be that of another attempt, or none if this attempt is closed.
struct propose {
  using answer = decision;
  decision proposal{};
  std::vector<proposed_entry> outbox{};
};

/// The answer says whether the attempt has committed.
struct resolve {
  using answer = bool;
  keys::attempt_id attempt{};
};

}  // namespace bulwark::consensus::arbitration

BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::arbitration, 185, decision, open_attempt, propose, resolve)

namespace bulwark::consensus {
BULWARK_FIELDS(guard_value)
}

/// The host of a name answers these without its arbiter. They need the newest cluster version.
namespace bulwark::consensus::one_phase {

struct look_up_name {
  using answer = commit_offer;
};

struct offer_name {
  using answer = commit_offer;

  std::uint64_t attempt = 0;
  std::int64_t timeout_ms = 0;
  packed decision{};
  std::vector<keys::outgoing> outbox{};
};

}  // namespace bulwark::consensus::one_phase

BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::one_phase, 93, commit_offer, look_up_name, offer_name)
