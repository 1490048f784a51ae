// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>

#include "local_call.hpp"
#include "src/commands/rows.hpp"

namespace bulwark::kv {

namespace {

/// Of what a client calls itself: each connection keeps that, and CLIENT LIST has all of them.
constexpr std::size_t client_name_bytes_max = 256;

bool is_printable(std::string_view name) {
  return std::ranges::all_of(name, [](char one) { return one >= '!' && one <= '~'; });
}

void client_id(local_call& call, arguments_view, reply_builder& reply) {
  reply.integer(static_cast<std::int64_t>(call.client.id));
}

void get_name(local_call& call, arguments_view, reply_builder& reply) {
  call.client.name.empty() ? reply.null() : reply.bulk(call.client.name);
}

void set_name(local_call& call, arguments_view arguments, reply_builder& reply) {
  if (const auto fault = fault_of_name(arguments[0]); !fault.empty()) return reply.error(fault);
  call.client.name = arguments[0];
  call.server.update(call.client);
  reply.status("OK");
}

void set_info(local_call& call, arguments_view arguments, reply_builder& reply) {
  const auto attribute = quotable(arguments[0]);
  const auto value = arguments[1];
  if (value.size() > client_name_bytes_max) return reply.error("ERR " + attribute + " has at most 256 bytes");
  if (!is_printable(value))
    return reply.error("ERR " + attribute + " cannot contain spaces, newlines or special characters.");
  const bool is_name = equal_ignoring_case(attribute, "lib-name");
  if (!is_name && !equal_ignoring_case(attribute, "lib-ver"))
    return reply.error("ERR Unrecognized option '" + attribute + "'");
  (is_name ? call.client.library_name : call.client.library_version) = value;
  call.server.update(call.client);
  reply.status("OK");
}

void client_info(local_call& call, arguments_view, reply_builder& reply) {
  reply.bulk(describe_client(call.client) + '\n');
}

void list_clients(local_call& call, arguments_view arguments, reply_builder& reply) {
  const bool by_type = arguments.size() == 2 && equal_ignoring_case(arguments[0], "type");
  const bool by_id = arguments.size() >= 2 && equal_ignoring_case(arguments[0], "id");
  if (!arguments.empty() && !by_type && !by_id) return reply.error(syntax_error);
  if (by_type &&
      !has_word(std::to_array<std::string_view>({"normal", "pubsub", "master", "replica", "slave"}),
                arguments[1]))
    return reply.error("ERR Unknown client type '" + quotable(arguments[1]) + "'");
  if (by_id &&
      !std::ranges::all_of(arguments.subspan(1), [](auto one) { return to_integer(one).has_value(); }))
    return reply.error("ERR Invalid client ID");
  std::string lines;
  for (const auto& one : call.server.clients())
    if (arguments.empty() || has_word(arguments.subspan(1), by_id                     ? std::to_string(one.id)
                                                            : one.subscriptions() > 0 ? "pubsub"
                                                                                      : "normal"))
      lines += describe_client(one) + '\n';
  reply.bulk(lines);
}

}  // namespace

std::string fault_of_name(std::string_view name) {
  if (name.size() > client_name_bytes_max) return "ERR Client names have at most 256 bytes";
  return is_printable(name) ? "" : "ERR Client names cannot contain spaces, newlines or special characters.";
}

/// Clients take a field that is missing for an error, so those of Redis are there, though nothing counts
/// them.
std::string describe_client(const client_record& client) {
  return "id=" + std::to_string(client.id) + " addr=" + client.address + " laddr=" + client.local_address +
         " name=" + client.name + " db=0 resp=" + std::to_string(static_cast<int>(client.spoken)) +
         " lib-name=" + client.library_name + " lib-ver=" + client.library_version +
         " age=0 idle=0 sub=" + std::to_string(client.channels.size()) +
         " psub=" + std::to_string(client.patterns.size()) +
         " multi=-1 qbuf=0 qbuf-free=0 argv-mem=0 obl=0 oll=0 omem=0 tot-mem=0 flags=" +
         (client.subscriptions() > 0 ? "P" : "N") + " cmd=" + std::string{client.command} +
         " user=" + std::string{client.user_name()};
}

command_rows client_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
      {"client",         id::client, local, -2, 0, 0, 0, false, false, "Looks at client connections, and names this one", container},
      {"client|id",      other,      local, 2,  0, 0, 0, false, false, "Returns the number of this connection", on_connection, nullptr, client_id},
      {"client|getname", other,      local, 2,  0, 0, 0, false, false, "Returns its name", on_connection, nullptr, get_name},
      {"client|setname", other,      local, 3,  0, 0, 0, false, false, "Gives it a name", on_connection, nullptr, set_name},
      {"client|setinfo", other,      local, 4,  0, 0, 0, false, false, "Tells LIB-NAME or LIB-VER of the client", on_connection, nullptr, set_info},
      {"client|info",    other,      local, 2,  0, 0, 0, false, false, "Describes this connection", on_connection, nullptr, client_info},
      {"client|list",    other,      local, -2, 0, 0, 0, false, false, "Describes those of this node, all or by TYPE or ID", on_connection | admin | dangerous, nullptr, list_clients},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
