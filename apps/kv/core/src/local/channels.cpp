// SPDX-License-Identifier: BSD-3-Clause
// These commands implement publish and subscribe. A message is a log entry, and each node delivers it to its
// own subscribers.
#include "channels.hpp"

#include <algorithm>
#include <set>

#include "bulwark/kv/core/subscription_changes.hpp"
#include "local_call.hpp"
#include "src/commands/execution.hpp"
#include "src/commands/rows.hpp"

namespace bulwark::kv {

namespace {

constexpr std::size_t names_by_client_max = 131'072;
/// Every message is matched against every pattern.
constexpr std::size_t patterns_by_client_max = 1024;
constexpr std::string_view channel_too_long = "ERR a channel has at most 512 bytes";

constexpr auto to_channels = subscription_kind::channel, to_patterns = subscription_kind::pattern,
               to_shards = subscription_kind::shard;

auto list_of(subscription_kind kind) {
  constexpr std::array lists{&client_record::channels, &client_record::shards, &client_record::patterns};
  return lists.at(static_cast<std::size_t>(kind));
}

/// Outside of transactions, the client's node fills in the number of subscribers.
template <bool IsSharded>
void publish(execution& run, arguments_view arguments, reply_builder& reply) {
  if (arguments[0].size() > channel_bytes_max) return reply.error(run.limit_error(channel_too_long));
  if (is_sentinel_channel(arguments[0]))
    return reply.error("ERR that channel is kept for the events of Sentinel");
  run.published.push_back(
      {++run.changes->messages, IsSharded, std::string{arguments[0]}, std::string{arguments[1]}});
  reply.integer(0);
  if (run.counts_subscribers && run.around->receptions_of)
    run.subscriber_counts.emplace_back(reply.size() - sizeof(std::uint64_t),
                                       run.around->receptions_of(arguments[0], IsSharded));
}

void count_messages(execution& run, arguments_view, reply_builder& reply) {
  reply.array(1);
  reply.integer(static_cast<std::int64_t>(run.state.messages));
}

void confirm_subscription(const client_record& client, const std::string_view* name, std::int64_t count,
                          reply_builder& reply) {
  reply.push(3);
  reply.bulk(client.command);
  if (name) {
    reply.bulk(*name);
  } else {
    reply.null();
  }
  reply.integer(count);
}

/// Each reply tells how many subscriptions the client has after the change for its name.
void change_and_confirm(local_call& call, subscription_kind kind, arguments_view names, bool is_wanted,
                        reply_builder& reply) {
  auto& client = call.client;
  auto count = kind == to_shards ? std::ssize(client.shards)
                                 : std::ssize(client.channels) + std::ssize(client.patterns);
  const auto has_changed = change_subscriptions(client, kind, names, is_wanted);
  for (std::size_t index = 0; index < names.size(); ++index) {
    if (has_changed[index]) count += is_wanted ? 1 : -1;
    confirm_subscription(client, &names[index], count, reply);
  }
  if (names.empty()) confirm_subscription(client, nullptr, count, reply);
  call.server.update_subscriptions(client, kind, names);
}

/// Writes one reply for each name.
template <subscription_kind Kind>
void subscribe(local_call& call, arguments_view names, reply_builder& reply) {
  if (std::ranges::any_of(names, [](std::string_view name) { return name.size() > channel_bytes_max; }))
    return reply.error(channel_too_long);
  if (call.client.subscriptions() + names.size() > names_by_client_max)
    return reply.error("ERR a connection has at most 131072 subscriptions");
  if (Kind == to_patterns && call.client.patterns.size() + names.size() > patterns_by_client_max)
    return reply.error("ERR a connection subscribes to at most 1024 patterns");
  if (!call.server.has_room_for_subscriptions())
    return reply.error("ERR the subscriptions at this node have reached their limit of 512 MiB");
  change_and_confirm(call, Kind, names, true, reply);
}

template <subscription_kind Kind>
void unsubscribe(local_call& call, arguments_view names, reply_builder& reply) {
  if (!names.empty()) return change_and_confirm(call, Kind, names, false, reply);
  const auto all = call.client.subscribed(Kind);
  change_and_confirm(call, Kind, std::vector<std::string_view>{all.rbegin(), all.rend()}, false, reply);
}

template <subscription_kind Kind>
void list_channels(local_call& call, arguments_view arguments, reply_builder& reply) {
  if (arguments.size() > 1) return reply.error(syntax_error);
  auto names = call.server.subscribed_names(Kind);
  if (!arguments.empty())
    std::erase_if(names, [&](const std::string& name) { return !matches(arguments[0], name); });
  reply.array(names.size());
  for (const auto& name : names) reply.bulk(name);
}

template <subscription_kind Kind>
void count_subscribers(local_call& call, arguments_view names, reply_builder& reply) {
  reply.array(2 * names.size());
  for (const auto name : names) {
    reply.bulk(name);
    reply.integer(static_cast<std::int64_t>(call.server.subscribers_of(Kind, name)));
  }
}

void count_patterns(local_call& call, arguments_view, reply_builder& reply) {
  reply.integer(std::ssize(call.server.subscribed_names(to_patterns)));
}

}  // namespace

const std::vector<std::string>& client_record::subscribed(subscription_kind kind) const {
  return this->*list_of(kind);
}

bool client_record::is_subscribed(subscription_kind kind, std::string_view topic) const {
  return std::ranges::binary_search(subscribed(kind), topic);
}

bool client_record::set_subscribed(subscription_kind kind, std::string_view topic, bool is_wanted) {
  if (is_subscribed(kind, topic) == is_wanted) return false;
  auto& names = this->*list_of(kind);
  const auto place = std::ranges::lower_bound(names, topic);
  if (is_wanted)
    names.emplace(place, topic);
  else
    names.erase(place);
  return true;
}

std::vector<bool> change_subscriptions(client_record& client, subscription_kind kind, arguments_view names,
                                       bool is_wanted) {
  if (names.size() == 1) return {client.set_subscribed(kind, names.front(), is_wanted)};
  std::set<std::string_view> changed;
  std::vector<bool> has_changed;
  has_changed.reserve(names.size());
  for (const auto name : names)
    has_changed.push_back(client.is_subscribed(kind, name) != is_wanted && changed.insert(name).second);
  auto& list = client.*list_of(kind);
  if (is_wanted) {
    const auto first_added = list.insert(list.end(), changed.begin(), changed.end());
    std::inplace_merge(list.begin(), first_added, list.end());
  } else {
    std::erase_if(list, [&](const std::string& name) { return changed.contains(name); });
  }
  return has_changed;
}

std::size_t server_view::subscribers_of(subscription_kind kind, std::string_view name) const {
  const auto is_subscriber = [&](const client_record& client) { return client.is_subscribed(kind, name); };
  return static_cast<std::size_t>(std::ranges::count_if(clients(), is_subscriber));
}

std::vector<std::string> server_view::subscribed_names(subscription_kind kind) const {
  std::set<std::string> names;
  for (const auto& client : clients())
    names.insert(client.subscribed(kind).begin(), client.subscribed(kind).end());
  return {names.begin(), names.end()};
}

bool subscribes_to_messages(const command_spec& spec, arguments_view arguments) {
  return spec.has(trait::on_channels) && spec.kind == command_kind::local &&
         !std::ranges::all_of(arguments, is_sentinel_channel);
}

std::size_t client_record::receptions_of(std::string_view channel, bool is_sharded) const {
  const auto fits = [&](const std::string& pattern) { return matches(pattern, channel); };
  return static_cast<std::size_t>(is_sharded ? std::ranges::count(shards, channel)
                                             : std::ranges::count(channels, channel) +
                                                   std::ranges::count_if(patterns, fits));
}

bool client_record::may_listen(const store_settings& settings) const {
  const auto* account = settings.acting_as(user);
  if (!account || (monitors && account->objection_to(*find_command("monitor"), {}))) return false;
  const auto is_permitted = [&](const std::string& topic) { return account->has_channel(topic, false); };
  return std::ranges::all_of(channels, is_permitted) && std::ranges::all_of(shards, is_permitted) &&
         std::ranges::all_of(patterns,
                             [&](const std::string& topic) { return account->has_channel(topic, true); });
}

command_rows channel_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
      {"messages",     id::messages, read,  1,  0, 0, 0, false, false, "Counts all messages that were ever published", extended | hidden | for_anybody, count_messages},
      {"publish",      id::publish,  write, 3,  0, 0, 0, false, false, "Sends a message to the subscribers at all nodes", extended | pubsub | fast | on_channels, publish<false>},
      {"spublish",     id::spublish, write, 3,  0, 0, 0, false, false, "Sends a message to a shard channel", extended | pubsub | fast | on_channels, publish<true>},
      {"subscribe",    other,        local, -2, 0, 0, 0, false, false, "Subscribes to channels", pubsub | on_channels | needs_status, nullptr, subscribe<to_channels>},
      {"psubscribe",   other,        local, -2, 0, 0, 0, false, false, "Subscribes to channels that match patterns", pubsub | on_channels | needs_status, nullptr, subscribe<to_patterns>},
      {"ssubscribe",   other,        local, -2, 0, 0, 0, false, false, "Subscribes to shard channels", pubsub | on_channels, nullptr, subscribe<to_shards>},
      {"unsubscribe",  other,        local, -1, 0, 0, 0, false, false, "Unsubscribes from channels", pubsub, nullptr, unsubscribe<to_channels>},
      {"punsubscribe", other,        local, -1, 0, 0, 0, false, false, "Unsubscribes from patterns", pubsub, nullptr, unsubscribe<to_patterns>},
      {"sunsubscribe", other,        local, -1, 0, 0, 0, false, false, "Unsubscribes from shard channels", pubsub, nullptr, unsubscribe<to_shards>},
      {"pubsub",               other, local, -2, 0, 0, 0, false, false, "Inspects the subscriptions at all nodes", container},
      {"pubsub|channels",      other, local, -2, 0, 0, 0, false, false, "Lists the channels that have subscribers", pubsub, nullptr, list_channels<to_channels>},
      {"pubsub|shardchannels", other, local, -2, 0, 0, 0, false, false, "Lists the shard channels that have subscribers", pubsub, nullptr, list_channels<to_shards>},
      {"pubsub|numsub",        other, local, -2, 0, 0, 0, false, false, "Counts the subscribers of channels", pubsub, nullptr, count_subscribers<to_channels>},
      {"pubsub|shardnumsub",   other, local, -2, 0, 0, 0, false, false, "Counts the subscribers of shard channels", pubsub, nullptr, count_subscribers<to_shards>},
      {"pubsub|numpat",        other, local, 2,  0, 0, 0, false, false, "Counts the patterns that have subscribers", pubsub, nullptr, count_patterns},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
