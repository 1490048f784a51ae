// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/error.hpp>
#include <cstdint>
#include <string>

#include "bulwark/actors/compat.hpp"
#include "bulwark/consensus/replicated_machine.hpp"

namespace bulwark::consensus {

/// The reason why a request to a replicated service failed. It is delivered as a caf::error, whose context
/// may contain details.
enum class replicated_error : std::uint8_t {
  none = 0,
  not_done = 1,        ///< The request was not applied and is safe to retry.
  no_leader = 2,       ///< The request was not applied: no leader with a quorum was found in time.
  overloaded = 3,      ///< The request was not applied: the queues are full.
  unknown = 4,         ///< The request may be applied, now or later. A session_key makes a retry safe.
  refused = 5,         ///< The state threw an exception, whose text is the context.
  not_understood = 6,  ///< The leader runs another version, so the outcome is unknown.
  stale_session = 7,   ///< A later command of this client has already been applied.
  no_session = 8,      ///< The client is unknown, and this is not its first command.
  not_kept = 9,        ///< The command was applied earlier, but its reply was too large to store.
  too_large = 10,      ///< The request was too large and was not applied. The context has the limit.
};

[[nodiscard]] std::string to_string(replicated_error error);
/// Returns a sentence that explains the error to the caller. See explain_errors().
[[nodiscard]] std::string meaning_of(replicated_error error);

BULWARK_OBJECT(session_key, BULWARK_FIELD(client), BULWARK_FIELD(number))
BULWARK_OBJECT(at_most, BULWARK_FIELD(age))

}  // namespace bulwark::consensus

BULWARK_ERROR_CODES(bulwark::consensus::replicated_error, "replicated")

CAF_BEGIN_TYPE_ID_BLOCK(bulwark_replicated, caf::first_custom_type_id + 120)
CAF_ADD_TYPE_ID(bulwark_replicated, (bulwark::consensus::replicated_error))
CAF_ADD_TYPE_ID(bulwark_replicated, (bulwark::consensus::session_key))
CAF_ADD_TYPE_ID(bulwark_replicated, (bulwark::consensus::at_most))
CAF_END_TYPE_ID_BLOCK(bulwark_replicated)
BULWARK_DECLARE_BLOCK(bulwark_replicated)
