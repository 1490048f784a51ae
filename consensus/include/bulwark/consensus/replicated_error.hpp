// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/error.hpp>
#include <cstdint>
#include <string>

#include "bulwark/actors/compat.hpp"
#include "bulwark/consensus/replicated_machine.hpp"

namespace bulwark::consensus {

/// Why a replicated service did not answer with a reply. Travels as a caf::error; its context says more.
enum class replicated_error : std::uint8_t {
  none = 0,
  not_done = 1,        ///< certainly never applied: safe to ask again
  no_leader = 2,       ///< certainly never applied: no leader with a majority was found in time
  overloaded = 3,      ///< certainly never applied: queues are full
  unknown = 4,         ///< may be applied, now or later; a session_key makes asking again safe
  refused = 5,         ///< the state threw; the context is the text of the exception
  not_understood = 6,  ///< the node that leads is of another version; nobody can tell what it did
  stale_session = 7,   ///< a later command of this client was applied since
  no_session = 8,      ///< the client is not known, and this is not its first command
  not_kept = 9,        ///< it was applied before, but its reply was too large to be kept
  too_large = 10,      ///< certainly never applied: the message is; the context says how large it may be
};

[[nodiscard]] std::string to_string(replicated_error error);
/// What it means for whoever asked, see explain_errors().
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
