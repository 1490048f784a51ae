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
    case replicated_error::not_done:
      return "the request was not applied and never will be; it is safe to retry";
    case replicated_error::no_leader:
      return "the request was not applied because no leader with a majority was found in time; it is safe to "
             "retry";
    case replicated_error::overloaded:
      return "the request was not applied because the queues are full; it is safe to retry later";
    case replicated_error::unknown:
      return "the request may have been applied, or may still be; it is safe to retry only with a "
             "session_key";
    case replicated_error::refused: return "the state threw an exception";
    case replicated_error::not_understood:
      return "the request may have been applied, but the leader and this node run incompatible programs";
    case replicated_error::stale_session: return "a later command of this client has already been applied";
    case replicated_error::no_session: return "the client is not known, and this is not its first command";
    case replicated_error::not_kept:
      return "the command was applied earlier, but its reply was too large to store";
    case replicated_error::too_large: return "the request was not applied because it is too large";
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
