// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/replicated.hpp"

#include <caf/all.hpp>

#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/node_config.hpp"
#include "bulwark/actors/request_outcome.hpp"
#include "bulwark/consensus/messages.hpp"
#include "bulwark/consensus/replicated_recovery_store.hpp"
#include "bulwark/supervision/messages.hpp"

namespace bulwark::consensus {

std::string to_string(replicated_error error) {
  switch (error) {
    case replicated_error::none: return "none";
    case replicated_error::not_done: return "not_done";
    case replicated_error::no_leader: return "no_leader";
    case replicated_error::overloaded: return "overloaded";
    case replicated_error::unknown: return "unknown";
    case replicated_error::refused: return "refused";
    case replicated_error::not_understood: return "not_understood";
    case replicated_error::stale_session: return "stale_session";
    case replicated_error::no_session: return "no_session";
    case replicated_error::not_kept: return "not_kept";
    case replicated_error::too_large: return "too_large";
  }
  return "unknown error";
}

std::string meaning_of(replicated_error error) {
  switch (error) {
    case replicated_error::none: return "nothing went wrong";
    case replicated_error::not_done: return "this was not done, and never will be: it is safe to ask again";
    case replicated_error::no_leader:
      return "this was not done, as no leader with a majority was found in time: it is safe to ask again";
    case replicated_error::overloaded:
      return "this was not done, as too much waits already: it is safe to ask again later";
    case replicated_error::unknown:
      return "this may be done, now or later: only with a session_key is it safe to ask again";
    case replicated_error::refused: return "the state threw an exception";
    case replicated_error::not_understood:
      return "this may be done, but the node that leads and this one run programs that do not understand "
             "each other";
    case replicated_error::stale_session: return "a later command of this client was applied since";
    case replicated_error::no_session: return "the client is not known, and this is not its first command";
    case replicated_error::not_kept: return "this was done before, but its reply was too large to be kept";
    case replicated_error::too_large: return "this was not done, as it is too large";
  }
  return "this program does not know the error";
}

namespace {

request_outcome outcome_of_code(std::uint8_t code) {
  switch (replicated_error{code}) {
    case replicated_error::not_done:
    case replicated_error::no_leader:
    case replicated_error::overloaded: return request_outcome::not_done;
    case replicated_error::refused:
    case replicated_error::too_large: return request_outcome::refused;
    default: return request_outcome::unknown;
  }
}

}  // namespace

void add_replicated_messages(caf::actor_system_config& config) {
  add_supervision_messages(config);
  add_consensus_messages(config);
  describe_errors(
      config, category_of<replicated_error>,
      [](std::uint8_t code) { return to_string(replicated_error{code}); },
      [](std::uint8_t code) { return meaning_of(replicated_error{code}); });
  tell_outcomes(category_of<replicated_error>, outcome_of_code);
  add_messages<caf::id_block::bulwark_replicated>(config);
  add_messages<caf::id_block::bulwark_recovery_points>(config);
}

}  // namespace bulwark::consensus

BULWARK_DEFINE_BLOCK(bulwark_replicated)
BULWARK_DEFINE_BLOCK(bulwark_recovery_points)
