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

/// What INFO and HELLO say: every node takes writes, and some clients send them to no replica. Who leads,
/// ROLE tells.
inline constexpr std::string_view any_node_role = "master";

/// What a command works on that the client's node answers by itself.
struct local_call {
  client_record& client;
  server_view& server;
  const store_settings& settings;
  const std::optional<replica_view>&
      status;  ///< with trait::needs_status; none if the replica did not answer
  /// What came of the name and password in it: whom the client may act as, see client_record; none: nobody.
  const std::optional<std::string>& login;
  bool closes = false;
};

struct credentials {
  std::string_view user;
  std::string_view password;
};

/// Of AUTH and HELLO. `arguments`: those behind the name. @pre the arity fits
[[nodiscard]] std::optional<credentials> credentials_in(const command_spec& spec, arguments_view arguments);

/// What is wrong with a name that a client gives itself; empty if nothing.
[[nodiscard]] std::string fault_of_name(std::string_view name);
/// As a line of CLIENT LIST, without its end.
[[nodiscard]] std::string describe_client(const client_record& client);

/// For a subcommand that `container` does not have: an error.
void answer_for_container(const command_spec& container, arguments_view arguments, reply_builder& reply);

/// What each container has besides its own rows. `name`: like "config|help"; it must outlive the row.
[[nodiscard]] command_spec help_row(std::string_view name);

/// Tells a client that has subscribed what it has to hear of a change of the leader. Writes one push each.
void announce_leader(const client_record& client, const server_view& server, const resp_address& before,
                     const resp_address& now, reply_builder& pushes);
/// Where clients are sent: to the leader if that is known, else here.
[[nodiscard]] resp_address address_for(const client_record& client, const server_view& server,
                                       const std::optional<replica_view>& status);

}  // namespace bulwark::kv
