// SPDX-License-Identifier: BSD-3-Clause
#include "cluster_clients.hpp"

namespace bulwark::kv {

void cluster_clients::replace(std::uint64_t client, std::string description) {
  exchange_.with_counts([&](subscriber_counts& known) {
    if (const auto old = own_.extract(client)) known.change(subscription_kind::channel, old.mapped(), false);
    if (description.empty()) return;
    known.change(subscription_kind::channel, description, true);
    own_.emplace(client, std::move(description));
  });
}

void cluster_clients::receive(std::uint32_t peer, std::string_view packet) {
  exchange_.with_counts(
      [&](subscriber_counts& known) { known.receive(peer, packet, std::chrono::steady_clock::now()); });
  flush();
}

void cluster_clients::link_changed(std::uint32_t peer, bool is_up) {
  exchange_.with_counts([&](subscriber_counts& known) { known.link_changed(peer, is_up); });
}

std::vector<std::string> cluster_clients::of_peers() {
  auto descriptions = exchange_.with_counts(
      [](const subscriber_counts& known) { return known.names(subscription_kind::channel); });
  const auto own_ending = " node=" + options_.node;
  std::erase_if(descriptions, [&](const std::string& line) { return line.ends_with(own_ending); });
  return descriptions;
}

}  // namespace bulwark::kv
