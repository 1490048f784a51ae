// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <functional>

#include "local_call.hpp"
#include "src/commands/arguments.hpp"
#include "src/commands/rows.hpp"

namespace bulwark::kv {

namespace {

/// Client names are limited because each connection stores one, and CLIENT LIST returns all of them.
constexpr std::size_t client_name_bytes_max = 256;

bool is_printable(std::string_view name) {
  return std::ranges::all_of(name, [](char character) { return character >= '!' && character <= '~'; });
}

void client_id(local_call& call, arguments_view, reply_builder& reply) {
  reply.integer(static_cast<std::int64_t>(call.client.id));
}

void get_name(local_call& call, arguments_view, reply_builder& reply) {
  if (call.client.name.empty()) {
    reply.null();
  } else {
    reply.bulk(call.client.name);
  }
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
  if (value.size() > client_name_bytes_max)
    return reply.error("ERR " + attribute + " must not exceed 256 bytes");
  if (!is_printable(value))
    return reply.error("ERR " + attribute + " cannot contain spaces, newlines or special characters.");
  const bool is_name = equal_ignoring_case(attribute, "lib-name");
  if (!is_name && !equal_ignoring_case(attribute, "lib-ver"))
    return reply.error("ERR Unrecognized option '" + attribute + "'");
  auto& field = is_name ? call.client.library_name : call.client.library_version;
  field = value;
  call.server.update(call.client);
  reply.status("OK");
}

void client_info(local_call& call, arguments_view, reply_builder& reply) {
  reply.bulk(describe_client(call.client) + '\n');
}

std::string_view type_of(const client_record& client) {
  return client.subscriptions() > 0 ? "pubsub" : "normal";
}

bool is_client_type(std::string_view word) {
  return has_word(std::to_array<std::string_view>({"normal", "pubsub", "master", "replica", "slave"}), word);
}

/// Keeps only the clients that match the filter. Returns an error message, or an empty string on success.
std::string filter_clients(std::vector<client_record>& clients, const std::string& filter,
                           std::string_view value, const store_settings& settings) {
  const auto keep = [&](auto field) {
    std::erase_if(clients, [&](const client_record& client) { return std::invoke(field, client) != value; });
    return "";
  };
  if (filter == "addr") return keep(&client_record::address);
  if (filter == "laddr") return keep(&client_record::local_address);
  if (filter == "user")
    return settings.users.contains(value) ? keep(&client_record::user_name)
                                          : "ERR No such user '" + quotable(value) + "'";
  if (filter == "id")
    return to_integer(value).value_or(0) > 0
               ? keep([](const auto& client) { return std::to_string(client.id); })
               : "ERR client-id should be greater than 0";
  if (filter != "type") return std::string{syntax_error};
  std::erase_if(clients,
                [&](const client_record& client) { return !equal_ignoring_case(type_of(client), value); });
  return is_client_type(value) ? "" : "ERR Unknown client type '" + quotable(value) + "'";
}

/// The arguments are an address, or pairs of a filter and its value.
void kill_clients(local_call& call, arguments_view arguments, reply_builder& reply) {
  const bool by_address = arguments.size() == 1;
  if (!by_address && arguments.size() % 2 != 0) return reply.error(syntax_error);
  auto chosen = call.server.clients();
  if (by_address)
    std::erase_if(chosen, [&](const client_record& client) { return client.address != arguments[0]; });
  bool skips_caller = !by_address;
  for (std::size_t at = 0; at + 1 < arguments.size(); at += 2) {
    const auto filter = lowered(arguments[at]), value = lowered(arguments[at + 1]);
    if (filter == "skipme" && (value == "yes" || value == "no"))
      skips_caller = value == "yes";
    else if (const auto fault = filter_clients(chosen, filter, arguments[at + 1], call.settings);
             !fault.empty())
      return reply.error(fault);
  }
  std::erase_if(chosen,
                [&](const client_record& client) { return skips_caller && client.id == call.client.id; });
  for (const auto& client : chosen)
    if (client.id == call.client.id)
      call.closes = true;
    else
      call.server.close_client(client.id);
  if (!by_address) return reply.integer(std::ssize(chosen));
  if (chosen.empty()) {
    reply.error("ERR No such client");
  } else {
    reply.status("OK");
  }
}

std::string_view id_in_description(std::string_view line) {
  const auto first_field = line.substr(0, line.find(' '));
  return first_field.substr(first_field.find('=') + 1);
}

std::string_view type_in_description(std::string_view line) {
  return line.contains(" sub=0 psub=0 ssub=0 ") ? "normal" : "pubsub";
}

void list_clients(local_call& call, arguments_view arguments, reply_builder& reply) {
  const bool by_type = arguments.size() == 2 && equal_ignoring_case(arguments[0], "type");
  const bool by_id = arguments.size() >= 2 && equal_ignoring_case(arguments[0], "id");
  if (!arguments.empty() && !by_type && !by_id) return reply.error(syntax_error);
  if (by_type && !is_client_type(arguments[1]))
    return reply.error("ERR Unknown client type '" + quotable(arguments[1]) + "'");
  if (by_id && !std::ranges::all_of(arguments.subspan(1), [](auto id) { return to_integer(id).has_value(); }))
    return reply.error("ERR Invalid client ID");
  std::string lines;
  for (const auto& client : call.server.clients())
    if (arguments.empty() ||
        has_word(arguments.subspan(1), by_id ? std::to_string(client.id) : std::string{type_of(client)}))
      lines += describe_client(client) + '\n';
  for (const auto& line : call.server.clients_of_peers())
    if (arguments.empty() ||
        has_word(arguments.subspan(1), by_id ? id_in_description(line) : type_in_description(line)))
      lines += line + '\n';
  reply.bulk(lines);
}

void unblock_client(local_call& call, arguments_view arguments, reply_builder& reply) {
  if (arguments.size() > 2) fail(syntax_error);
  const auto reason = arguments.size() == 2 ? lowered(arguments[1]) : "timeout";
  if (reason != "timeout" && reason != "error") fail("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
  const auto client = integer_in(arguments[0]);
  const auto signal = reason == "error" ? blocked_clients::signal::fail : blocked_clients::signal::time_out;
  bool was_blocked = false;
  call.server.with_blocked_clients(
      [&](blocked_clients& blocked) { was_blocked = blocked.interrupt(client, signal); });
  reply.integer(was_blocked);
}

const char* client_flags(const client_record& client) {
  if (client.monitors) return "O";
  return client.subscriptions() > 0 ? "P" : "N";
}

}  // namespace

std::string fault_of_name(std::string_view name) {
  if (name.size() > client_name_bytes_max) return "ERR Client names must not exceed 256 bytes";
  return is_printable(name) ? "" : "ERR Client names cannot contain spaces, newlines or special characters.";
}

/// Clients treat a missing field as an error, so fields of Redis that the store does not track have constant
/// values.
std::string describe_client(const client_record& client) {
  return "id=" + std::to_string(client.id) + " addr=" + client.address + " laddr=" + client.local_address +
         " name=" + client.name + " db=" + std::to_string(client.database) +
         " resp=" + std::to_string(static_cast<int>(client.spoken)) + " lib-name=" + client.library_name +
         " lib-ver=" + client.library_version +
         " age=0 idle=0 sub=" + std::to_string(client.channels.size()) +
         " psub=" + std::to_string(client.patterns.size()) + " ssub=" + std::to_string(client.shards.size()) +
         " multi=-1 qbuf=0 qbuf-free=0 argv-mem=0 obl=0 oll=0 omem=0 tot-mem=0 flags=" +
         client_flags(client) + " cmd=" + std::string{client.command} +
         " user=" + std::string{client.user_name()};
}

std::string describe_for_peers(const client_record& client, std::string_view node) {
  if (client.name.empty()) return {};
  // Each node counts its clients from 1. With such an ID, CLIENT KILL would close an unrelated local client.
  constexpr std::uint64_t ids_per_node = 1'000'000'000'000;
  const auto number = static_cast<std::uint64_t>(to_integer(bytes_after(node, 1)).value_or(1));
  const auto line = describe_client(client);
  return "id=" + std::to_string(number * ids_per_node + client.id) + line.substr(line.find(' ')) +
         " node=" + std::string{node};
}

command_rows client_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
      {"client",         id::client, local, -2, 0, 0, 0, false, false, "Manages client connections", container},
      {"client|id",      other,      local, 2,  0, 0, 0, false, false, "Returns the ID of this connection", on_connection, nullptr, client_id},
      {"client|getname", other,      local, 2,  0, 0, 0, false, false, "Returns the name of this connection", on_connection, nullptr, get_name},
      {"client|setname", other,      local, 3,  0, 0, 0, false, false, "Sets the name of this connection", on_connection, nullptr, set_name},
      {"client|setinfo", other,      local, 4,  0, 0, 0, false, false, "Sets LIB-NAME or LIB-VER of the client", on_connection, nullptr, set_info},
      {"client|info",    other,      local, 2,  0, 0, 0, false, false, "Describes this connection", on_connection, nullptr, client_info},
      {"client|list",    other,      local, -2, 0, 0, 0, false, false, "Lists the connections to this node and the named ones of other nodes, optionally by TYPE or ID", on_connection | admin | dangerous, nullptr, list_clients},
      {"client|kill",    other,      local, -3, 0, 0, 0, false, false, "Closes connections to this node by ID, ADDR, LADDR, USER or TYPE", on_connection | admin | dangerous, nullptr, kill_clients},
    {"client|unblock", other,      local, -3, 0, 0, 0, false, false, "Ends the wait of a blocked client of this node", typed | on_connection | admin | dangerous, nullptr, unblock_client},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
