// SPDX-License-Identifier: BSD-3-Clause
// Publish and subscribe. A message is an entry of the log, and each node gives it to its own subscribers.
#include "channels.hpp"

#include <algorithm>
#include <set>

#include "local_call.hpp"
#include "src/commands/execution.hpp"
#include "src/commands/rows.hpp"

namespace bulwark::kv {

namespace {

constexpr std::size_t names_by_client_max = 1024;
constexpr std::string_view channel_too_long = "ERR a channel has at most 512 bytes";

using names_of_client = std::vector<std::string> client_record::*;
constexpr names_of_client to_channels = &client_record::channels, to_patterns = &client_record::patterns,
                          to_shards = &client_record::shards;

/// The machine knows of no subscribers: the client's node puts in how many it has.
template <bool IsSharded>
void publish(execution& run, arguments_view arguments, reply_builder& reply) {
  if (arguments[0].size() > channel_bytes_max) return reply.error(channel_too_long);
  if (is_of_sentinel(arguments[0])) return reply.error("ERR that channel is kept for the events of Sentinel");
  run.published.push_back(
      {++run.changes->messages, IsSharded, std::string{arguments[0]}, std::string{arguments[1]}});
  reply.integer(0);
}

void count_messages(execution& run, arguments_view, reply_builder& reply) {
  reply.array(1), reply.integer(static_cast<std::int64_t>(run.state.messages));
}

void confirm_listening(const client_record& client, const std::string_view* name, reply_builder& reply) {
  const bool is_sharded = client.command == "ssubscribe" || client.command == "sunsubscribe";
  reply.push(3);
  reply.bulk(client.command);
  name ? reply.bulk(*name) : reply.null();
  reply.integer(is_sharded ? std::ssize(client.shards)
                           : std::ssize(client.channels) + std::ssize(client.patterns));
}

/// Writes a reply for each.
template <names_of_client Names>
void listen_to(local_call& call, arguments_view names, reply_builder& reply) {
  if (std::ranges::any_of(names, [](std::string_view one) { return one.size() > channel_bytes_max; }))
    return reply.error(channel_too_long);
  if (call.client.subscriptions() + names.size() > names_by_client_max)
    return reply.error("ERR a connection has at most 1024 subscriptions");
  auto& its = call.client.*Names;
  for (const auto name : names) {
    if (std::ranges::count(its, name) == 0) its.emplace_back(name);
    confirm_listening(call.client, &name, reply);
  }
  call.server.update(call.client);
}

template <names_of_client Names>
void stop_listening(local_call& call, arguments_view names, reply_builder& reply) {
  auto& its = call.client.*Names;
  const auto gone = names.empty() ? its : std::vector<std::string>{names.begin(), names.end()};
  for (const std::string_view name : gone) {
    std::erase(its, name);
    confirm_listening(call.client, &name, reply);
  }
  if (gone.empty()) confirm_listening(call.client, nullptr, reply);
  call.server.update(call.client);
}

/// Once for each client of this node.
std::multiset<std::string, std::less<>> subscribed_here(const local_call& call, names_of_client names) {
  std::multiset<std::string, std::less<>> all;
  for (const auto& one : call.server.clients()) all.insert((one.*names).begin(), (one.*names).end());
  return all;
}

template <names_of_client Names>
void list_channels(local_call& call, arguments_view arguments, reply_builder& reply) {
  if (arguments.size() > 1) return reply.error(syntax_error);
  const auto all = subscribed_here(call, Names);
  std::set<std::string_view> found;
  for (const auto& name : all)
    if (arguments.empty() || matches(arguments[0], name)) found.insert(name);
  reply.array(found.size());
  for (const auto name : found) reply.bulk(name);
}

template <names_of_client Names>
void count_subscribers(local_call& call, arguments_view names, reply_builder& reply) {
  const auto all = subscribed_here(call, Names);
  reply.array(2 * names.size());
  for (const auto name : names) reply.bulk(name), reply.integer(static_cast<std::int64_t>(all.count(name)));
}

void count_patterns(local_call& call, arguments_view, reply_builder& reply) {
  const auto all = subscribed_here(call, to_patterns);
  reply.integer(std::ssize(std::set<std::string_view>{all.begin(), all.end()}));
}

}  // namespace

bool subscribes_to_messages(const command_spec& spec, arguments_view arguments) {
  return spec.has(trait::on_channels) && spec.kind == command_kind::local &&
         !std::ranges::all_of(arguments, is_of_sentinel);
}

std::size_t client_record::receptions_of(std::string_view channel, bool is_sharded) const {
  const auto fits = [&](const std::string& pattern) { return matches(pattern, channel); };
  return static_cast<std::size_t>(is_sharded ? std::ranges::count(shards, channel)
                                             : std::ranges::count(channels, channel) +
                                                   std::ranges::count_if(patterns, fits));
}

bool client_record::may_listen(const store_settings& settings) const {
  const auto* who = settings.acting_as(user);
  if (!who || (monitors && who->objection_to(*find_command("monitor"), {}))) return false;
  const auto hears = [&](const std::string& one) { return who->has_channel(one, false); };
  return std::ranges::all_of(channels, hears) && std::ranges::all_of(shards, hears) &&
         std::ranges::all_of(patterns, [&](const std::string& one) { return who->has_channel(one, true); });
}

command_rows channel_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
      {"messages",     id::messages, read,  1,  0, 0, 0, false, false, "Counts what was ever published", extended | hidden | for_anybody, count_messages},
      {"publish",      id::publish,  write, 3,  0, 0, 0, false, false, "Sends a message to the subscribers at all nodes", extended | pubsub | fast | on_channels, publish<false>},
      {"spublish",     id::spublish, write, 3,  0, 0, 0, false, false, "The same for a shard channel", extended | pubsub | fast | on_channels, publish<true>},
      {"subscribe",    other,        local, -2, 0, 0, 0, false, false, "Listens to channels", pubsub | on_channels | needs_status, nullptr, listen_to<to_channels>},
      {"psubscribe",   other,        local, -2, 0, 0, 0, false, false, "Listens to those that match patterns", pubsub | on_channels | needs_status, nullptr, listen_to<to_patterns>},
      {"ssubscribe",   other,        local, -2, 0, 0, 0, false, false, "Listens to shard channels", pubsub | on_channels, nullptr, listen_to<to_shards>},
      {"unsubscribe",  other,        local, -1, 0, 0, 0, false, false, "Listens no more", pubsub, nullptr, stop_listening<to_channels>},
      {"punsubscribe", other,        local, -1, 0, 0, 0, false, false, "Listens no more by patterns", pubsub, nullptr, stop_listening<to_patterns>},
      {"sunsubscribe", other,        local, -1, 0, 0, 0, false, false, "Listens no more to shard channels", pubsub, nullptr, stop_listening<to_shards>},
      {"pubsub",               other, local, -2, 0, 0, 0, false, false, "Looks at the subscribers of this node", container},
      {"pubsub|channels",      other, local, -2, 0, 0, 0, false, false, "Returns their channels", pubsub, nullptr, list_channels<to_channels>},
      {"pubsub|shardchannels", other, local, -2, 0, 0, 0, false, false, "Returns their shard channels", pubsub, nullptr, list_channels<to_shards>},
      {"pubsub|numsub",        other, local, -2, 0, 0, 0, false, false, "Counts them by channel", pubsub, nullptr, count_subscribers<to_channels>},
      {"pubsub|shardnumsub",   other, local, -2, 0, 0, 0, false, false, "Counts them by shard channel", pubsub, nullptr, count_subscribers<to_shards>},
      {"pubsub|numpat",        other, local, 2,  0, 0, 0, false, false, "Counts their patterns", pubsub, nullptr, count_patterns},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
