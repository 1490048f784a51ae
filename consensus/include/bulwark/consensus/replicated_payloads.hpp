// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "bulwark/consensus/core/messages.hpp"
#include "bulwark/consensus/replicated_forms.hpp"

/// This header defines the payloads that replicas carry between a replicated_machine and its clients.
namespace bulwark::consensus {

/// Makes a command safe to retry. A client numbers its commands 1, 2, 3 ... and has one in flight at a time.
/// A repeated command is not applied again and receives its original reply. See session_table.
struct session_key {
  std::string client;
  std::uint64_t number = 0;
};

/// The first byte of a replicated_machine's reply. Sessions store these values, so never renumber them.
enum class machine_answer : std::uint8_t {
  reply = 0,           ///< The state's reply follows.
  refused = 1,         ///< The text of the exception follows.
  not_understood = 2,  ///< This replica cannot read the request or the state.
  stale_session = 3,   ///< A later command of this client has already been applied.
  no_session = 4,      ///< The client is unknown, and this is not its first command.
  not_kept = 5,        ///< The command was applied earlier, but its reply was too large to store.
  other_form = 16,     ///< The command is not in the agreed layout and was not applied. Retry it.
  formed_reply = 17,   ///< The layout of the reply (u32 and bytes) follows, then the state's reply.
  unavailable = 18,    ///< The state threw state_unavailable, whose text follows.
  paused = 19,         ///< The group applies no commands for a moment. Retry it.
};

/// Encodes a command for a replicated_machine. `body` is the serialized message.
[[nodiscard]] bytes make_command(std::size_t kind, std::uint64_t now_ms, std::uint64_t seed,
                                 const session_key* session, std::string_view body);
/// Encodes a command with the layout of its body. This format is used once the members have an agreement.
[[nodiscard]] bytes make_command(std::size_t kind, std::uint64_t now_ms, std::uint64_t seed,
                                 const session_key* session, std::string_view form, std::string_view body);
/// Encodes a query, without or with the layout of its body.
[[nodiscard]] bytes make_query(std::size_t kind, std::string_view body);
[[nodiscard]] bytes make_query(std::size_t kind, std::string_view form, std::string_view body);
/// Encodes a schema negotiation message as a command. Releases without schema negotiation see the second
/// command of an unknown client, and skip it.
[[nodiscard]] bytes make_command(const forms_word& word, std::uint64_t now_ms);

/// Splits a reply into its status and the rest. An empty reply or an unknown status yields `not_understood`.
[[nodiscard]] std::pair<machine_answer, std::string_view> split_reply(std::string_view reply);

}  // namespace bulwark::consensus
