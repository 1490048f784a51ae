// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/subscription_changes.hpp"
#include "service_shared.hpp"

/// The part of service::shared that counts subscribers.
namespace bulwark::kv {

void service::shared::count_subscriptions(const client_record& client, bool is_added) {
  if (client.subscriptions() == 0) return;
  all_subscribers.with_counts([&](subscriber_counts& known) {
    for (const auto kind : subscription_kinds)
      for (const auto& name : client.subscribed(kind)) known.change(kind, name, is_added);
  });
}

void service::shared::update_subscriptions(const client_record& client, subscription_kind kind,
                                           arguments_view names) {
  const std::lock_guard lock{mutex_};
  const auto found = clients_.find(client.id);
  if (found == clients_.end()) return;
  // One command either adds all of its names, or removes them all.
  const bool is_wanted = !names.empty() && client.is_subscribed(kind, names.front());
  const auto has_changed = change_subscriptions(found->second, kind, names, is_wanted);
  all_subscribers.with_counts([&](subscriber_counts& known) {
    for (std::size_t index = 0; index < names.size(); ++index)
      if (has_changed[index]) known.change(kind, names[index], is_wanted);
  });
  named_clients.update(client);
  subscribers_.erase(client.id);
  if (client.subscriptions() > 0 || client.monitors) subscribers_.insert(client.id);
}

bool service::shared::has_room_for_subscriptions() const {
  constexpr std::size_t bytes_max = 512U << 20;
  return all_subscribers.with_counts([](const subscriber_counts& known) { return known.own_bytes(); }) <
         bytes_max;
}

std::size_t service::shared::receptions_of(std::string_view channel, bool is_sharded) const {
  return all_subscribers.with_counts(
      [&](const subscriber_counts& known) { return known.receptions_of(channel, is_sharded); });
}

std::size_t service::shared::subscribers_of(subscription_kind kind, std::string_view name) const {
  return all_subscribers.with_counts(
      [&](const subscriber_counts& known) { return known.subscribers_of(kind, name); });
}

std::vector<std::string> service::shared::subscribed_names(subscription_kind kind) const {
  return all_subscribers.with_counts([&](const subscriber_counts& known) { return known.names(kind); });
}

bool service::receive_from_peer(std::uint32_t peer, std::string_view packet) const {
  if (packet.starts_with(cluster_clients::packet_mark)) {
    shared_->named_clients.receive(peer, packet);
    return true;
  }
  if (!packet.starts_with(subscriber_counts::packet_mark)) return false;
  shared_->all_subscribers.with_counts(
      [&](subscriber_counts& known) { known.receive(peer, packet, std::chrono::steady_clock::now()); });
  shared_->all_subscribers.flush();
  return true;
}

void service::peer_link_changed(std::uint32_t peer, bool is_up) const {
  shared_->named_clients.link_changed(peer, is_up);
  shared_->all_subscribers.with_counts([&](subscriber_counts& known) { known.link_changed(peer, is_up); });
  shared_->all_subscribers.flush();
}

}  // namespace bulwark::kv
