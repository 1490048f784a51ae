// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "bulwark/kv/core/commands.hpp"
#include "bulwark/kv/core/reply.hpp"
#include "bulwark/kv/core/server_view.hpp"
#include "src/words.hpp"

namespace bulwark::kv {

/// INFO REPLICATION and HELLO report this role, because every node accepts writes and some clients never
/// write to a replica. ROLE shows which node leads.
inline constexpr std::string_view any_node_role = "master";

/// The context of a command that the client's node answers by itself.
struct local_call {
  client_record& client;
  server_view& server;
  const store_settings& settings;
  /// It is set for commands with trait::needs_status, unless the replica did not answer.
  const std::optional<replica_view>& status;
  /// The user that the command's credentials authenticated (see client_record), or nullopt if there is none.
  const std::optional<std::string>& login;
  bool closes = false;
};

struct credentials {
  std::string_view user;
  std::string_view password;
};

/// Returns the credentials in AUTH or HELLO. `arguments` excludes the command name.
/// @pre The arity is valid.
[[nodiscard]] std::optional<credentials> credentials_in(const command_spec& spec, arguments_view arguments);

/// Validates a client name. Returns an error message, or an empty string on success.
[[nodiscard]] std::string fault_of_name(std::string_view name);
/// Returns a line of CLIENT LIST, without the line break.
[[nodiscard]] std::string describe_client(const client_record& client);

/// Writes the error for a subcommand that `container` does not have.
void answer_for_container(const command_spec& container, arguments_view arguments, reply_builder& reply);

/// Returns the HELP row that every container command has. `name`, such as "config|help", must outlive the
/// row.
[[nodiscard]] command_spec help_row(std::string_view name);

/// Writes the Sentinel events for a change of leader, one push for each matching subscription of the client.
void announce_leader(const client_record& client, const server_view& server, const resp_address& before,
                     const resp_address& now, reply_builder& pushes);
/// Returns the address to which clients are sent: the leader's if it is known, otherwise this node's.
[[nodiscard]] resp_address address_for(const client_record& client, const server_view& server,
                                       const std::optional<replica_view>& status);

}  // namespace bulwark::kv
