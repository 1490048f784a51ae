// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/message.hpp>
#include <string>

#include "bulwark/actors/declared_messages.hpp"
#include "bulwark/actors/packed.hpp"
#include "bulwark/consensus/ask_once.hpp"
#include "bulwark/consensus/core/key_table.hpp"
#include "bulwark/consensus/node_ties.hpp"
#include "bulwark/consensus/replicated_machine.hpp"

namespace bulwark::consensus::keys {

BULWARK_FIELDS(alarm)
BULWARK_FIELDS(given_answer)
BULWARK_FIELDS(kept_key)
BULWARK_FIELDS(save)
BULWARK_FIELDS(grant)
BULWARK_FIELDS(host_share)
BULWARK_FIELDS(shard)
BULWARK_FIELDS(records)

/// The table as a replicated state.
struct replicated_table : key_table {
  using commands = message_list<exchange>;
  using queries = message_list<count>;
};
BULWARK_OBJECT(replicated_table, BULWARK_FIELD(kept))

/// Of that state in the log.
[[nodiscard]] inline std::string state_name(const std::string& service) { return "bulwark.keyed." + service; }

/// What the actor answered, errors too: an error in its place is of the way there.
struct key_answer {
  caf::message content{};
};

/// From one host to that of the key.
struct key_call {
  using answer = key_answer;
  std::string key{};
  caf::message content{};
};

}  // namespace bulwark::consensus::keys

BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::keys, 160, exchange, view, count, shares, key_call,
                              key_answer)
