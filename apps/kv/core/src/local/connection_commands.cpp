// SPDX-License-Identifier: BSD-3-Clause
#include "local_call.hpp"
#include "src/commands/databases.hpp"
#include "src/commands/rows.hpp"

namespace bulwark::kv {

namespace {

/// These commands may also run in transactions and scripts.
template <class Context>
void ping(Context&, arguments_view arguments, reply_builder& reply) {
  if (arguments.empty()) {
    reply.status("PONG");
  } else {
    reply.bulk(arguments[0]);
  }
}

std::int64_t number_to_select(std::string_view word) {
  return integer_between(word, std::numeric_limits<std::int32_t>::min(),
                         std::numeric_limits<std::int32_t>::max());
}

void select_database(execution& run, arguments_view arguments, reply_builder& reply) {
  run.database = database_in(run, number_to_select(arguments[0]));
  reply.status("OK");
}

void select_locally(local_call& call, arguments_view arguments, reply_builder& reply) {
  const auto number = number_to_select(arguments[0]);
  if (number < 0 || number >= database_count) fail(no_such_database);
  call.client.database = static_cast<std::uint8_t>(number);
  call.client.lacks_database = false;
  call.server.update(call.client);
  reply.status("OK");
}

void check_wait_arguments(arguments_view arguments) {
  integer_in(arguments[0]);
  if (integer_in(arguments[1], "ERR timeout is not an integer or out of range") < 0)
    fail("ERR timeout is negative");
}

/// There is nothing to wait for, because a quorum has stored every acknowledged write.
void wait_locally(local_call& call, arguments_view arguments, reply_builder& reply) {
  check_wait_arguments(arguments);
  reply.integer(std::ssize(call.server.peers_up()));
}

/// All replicas must compute the same reply to a transaction.
void wait_in_transaction(execution&, arguments_view arguments, reply_builder& reply) {
  check_wait_arguments(arguments);
  reply.integer(0);
}

void ping_locally(local_call& call, arguments_view arguments, reply_builder& reply) {
  if (!call.client.only_listens()) return ping(call, arguments, reply);
  reply.array(2);
  reply.bulk("pong");
  reply.bulk(arguments.empty() ? "" : arguments[0]);
}

void quit(local_call& call, arguments_view, reply_builder& reply) {
  call.closes = true;
  reply.status("OK");
}

void reset_connection(local_call& call, arguments_view, reply_builder& reply) {
  auto& client = call.client;
  client.spoken = protocol::resp2;
  client.name = client.user = {};
  client.channels = client.patterns = client.shards = {};
  client.monitors = client.wants_dump = client.lacks_database = false;
  client.database = 0;
  call.server.update(client);
  reply.status("RESET");
}

void auth(local_call& call, arguments_view arguments, reply_builder& reply) {
  if (arguments.size() > 2) return reply.error(syntax_error);
  if (!call.login) return reply.error(denial{denial::cause::password}.text());
  call.client.user = *call.login;
  call.server.update(call.client);
  reply.status("OK");
}

struct hello_options {
  protocol spoken;
  std::optional<credentials> login_data{};
  std::optional<std::string_view> name{};
};

/// Returns an error message, or an empty string on success.
std::string read_hello_options(arguments_view arguments, hello_options& into) {
  if (arguments.empty()) return {};
  const auto number = to_integer(arguments[0]);
  if (!number) return "ERR Protocol version is not an integer or out of range";
  if (*number != 2 && *number != 3) return "NOPROTO unsupported protocol version";
  into.spoken = *number == 3 ? protocol::resp3 : protocol::resp2;
  for (auto rest = arguments.subspan(1); !rest.empty();) {
    if (equal_ignoring_case(rest[0], "auth") && rest.size() >= 3) {
      into.login_data = {rest[1], rest[2]};
      rest = rest.subspan(3);
    } else if (equal_ignoring_case(rest[0], "setname") && rest.size() >= 2) {
      if (auto fault = fault_of_name(rest[1]); !fault.empty()) return fault;
      into.name = rest[1];
      rest = rest.subspan(2);
    } else {
      return "ERR Syntax error in HELLO option '" + quotable(rest[0]) + "'";
    }
  }
  return {};
}

void hello(local_call& call, arguments_view arguments, reply_builder& reply) {
  auto& client = call.client;
  hello_options options{client.spoken};
  if (const auto fault = read_hello_options(arguments, options); !fault.empty()) return reply.error(fault);
  if (options.login_data && !call.login) return reply.error(denial{denial::cause::password}.text());
  if (!options.login_data && !call.settings.acting_as(client.user))
    return reply.error(
        "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO AUTH <user> "
        "<pass> "
        "option can be used to authenticate the client and select the RESP protocol version at the same "
        "time");
  if (options.login_data) client.user = *call.login;
  if (options.name) client.name = *options.name;
  client.spoken = options.spoken;
  call.server.update(client);
  reply.map(7);
  // Clients choose their features by this name and version.
  reply.bulk("server");
  reply.bulk("redis");
  reply.bulk("version");
  reply.bulk("7.0.0");
  reply.bulk("proto");
  reply.integer(static_cast<int>(options.spoken));
  reply.bulk("id");
  reply.integer(static_cast<std::int64_t>(client.id));
  reply.bulk("mode");
  reply.bulk("standalone");
  reply.bulk("role");
  reply.bulk(any_node_role);
  reply.bulk("modules");
  reply.array(0);
}

}  // namespace

std::optional<credentials> credentials_in(const command_spec& spec, arguments_view arguments) {
  if (spec.id == command_id::auth && arguments.size() <= 2)
    return credentials{arguments.size() == 1 ? default_user : arguments[0], arguments.back()};
  hello_options options{protocol::resp2};
  return spec.id == command_id::hello && read_hello_options(arguments, options).empty() ? options.login_data
                                                                                        : std::nullopt;
}

command_rows connection_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
      {"ping",   id::ping,   local, -1, 0, 0, 0, false, false, "Checks the connection", on_connection | fast, ping, ping_locally},
      {"echo",   id::echo,   local, 2,  0, 0, 0, false, false, "Returns its argument", on_connection | fast, ping, ping},
      {"select", id::select, local, 2,  0, 0, 0, false, false, "Selects a database", on_connection | fast, select_database, select_locally},
    {"wait",   other,      local, 3,  0, 0, 0, false, false, "Counts the other nodes that are up", typed | on_connection | no_script, wait_in_transaction, wait_locally},
      {"quit",   id::quit,   local, -1, 0, 0, 0, false, false, "Closes the connection", on_connection | fast | for_anybody, nullptr, quit},
      {"reset",  id::reset,  local, 1,  0, 0, 0, false, false, "Resets the connection", on_connection | fast | for_anybody, nullptr, reset_connection},
      {"auth",   id::auth,   local, -2, 0, 0, 0, false, false, "Authenticates the connection", on_connection | fast | for_anybody, nullptr, auth},
      {"hello",  id::hello,  local, -1, 0, 0, 0, false, false, "Negotiates the protocol version", on_connection | fast | for_anybody, nullptr, hello},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
