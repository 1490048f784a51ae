// SPDX-License-Identifier: BSD-3-Clause
#include "partitions/storage_endpoint.hpp"

#include "bulwark/actors/simulated_process.hpp"
#include "storage/actors/storage_messages.hpp"

namespace bulwark::consensus::partitions {

namespace {

constexpr const char* storage_endpoint = "bulwark.storage";
/// A node that is down or cut off does not keep the others from growing.
constexpr duration short_disk_lifetime = std::chrono::seconds{3};

[[maybe_unused]] const bool knows_storage_messages =
    bulwark::detail::declare_block<storage_wire::bulwark_messages>("bulwark's storage");

void receive_for_storage(const rows::node_storage& storage, letter message) {
  if (message.content.match_elements<storage_wire::read_copy>()) {
    const auto port = storage.port_of_owner(message.content.get_as<storage_wire::read_copy>(0).owner);
    if (const auto source = port ? port->disk_actor() : caf::actor{})
      return post_letter(source, std::move(message));
    answer_letter(message, caf::make_message(storage_wire::copy_page{}));
  } else if (message.content.match_elements<storage_wire::short_disk>()) {
    for (const auto& group : message.content.get_as<storage_wire::short_disk>(0).groups)
      if (const auto port = storage.port_of_group(group))
        port->peer_short_until = steady_now() + short_disk_lifetime;
  }
}

rows::storage_peers find_storage_peers(const partition_context& context) {
  rows::storage_peers peers;
  for (const auto node : context.nodes()) {
    if (node == context.directory->self()) continue;
    seek_endpoint(*context.names, node, storage_endpoint);
    if (auto gate = context.directory->endpoints().find(node, storage_endpoint))
      peers[node_id{node}] = std::move(gate);
  }
  return peers;
}

}  // namespace

void connect_storage(const context_ptr& context) {
  const auto& storage = context->options.storage;
  storage->find_peers_with([weak = std::weak_ptr{context}] {
    const auto alive = weak.lock();
    return alive ? find_storage_peers(*alive) : rows::storage_peers{};
  });
  const auto receive = [weak = std::weak_ptr{storage}](letter message) {
    if (const auto alive = weak.lock()) receive_for_storage(*alive, std::move(message));
  };
  context->directory->endpoints().offer(storage_endpoint,
                                        make_relay(context->manager->home_system(), receive));
}

void announce_short_disk(const rows::node_storage& storage, std::vector<std::string> groups) {
  const storage_wire::short_disk report{std::move(groups)};
  for (const auto& [node, gate] : storage.find_peers()) caf::anon_send(gate, report);
}

}  // namespace bulwark::consensus::partitions
