// SPDX-License-Identifier: BSD-3-Clause
#include "partitions/storage_endpoint.hpp"

#include <algorithm>

#include "bulwark/actors/simulated_process.hpp"
#include "storage/actors/disk_notice.hpp"
#include "storage/actors/storage_messages.hpp"

namespace bulwark::consensus::partitions {

namespace {

constexpr const char* storage_endpoint = "bulwark.storage";
/// A node that is down or cut off does not keep the others from growing.
constexpr duration short_disk_lifetime = std::chrono::seconds{3};

void note_short_disk(const partition_directory& directory, const std::vector<std::string>& groups) {
  const auto until = steady_now() + short_disk_lifetime;
  const auto jobs = directory.count() > 0 ? directory.shards().jobs() : root_index;
  auto& notice = rows::disk_notice::of_this_node();
  notice.root_short_until = until;  // Every node has a replica of the root.
  if (std::ranges::contains(groups, directory.name_of(jobs))) notice.jobs_short_until = until;
}

void receive_for_storage(const partition_context& context, letter message) {
  const auto& storage = *context.options.storage;
  if (message.content.match_elements<storage_wire::read_copy>()) {
    const auto port = storage.port_of_owner(message.content.get_as<storage_wire::read_copy>(0).owner);
    if (const auto source = port ? port->disk_actor() : caf::actor{})
      return post_letter(source, std::move(message));
    answer_letter(message, caf::make_message(storage_wire::copy_page{}));
  } else if (message.content.match_elements<storage_wire::short_disk>()) {
    const auto& groups = message.content.get_as<storage_wire::short_disk>(0).groups;
    note_short_disk(*context.directory, groups);
    for (const auto& group : groups)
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
  const auto receive = [weak = std::weak_ptr{context}](letter message) {
    if (const auto alive = weak.lock()) receive_for_storage(*alive, std::move(message));
  };
  context->directory->endpoints().offer(storage_endpoint,
                                        make_relay(context->manager->home_system(), receive));
}

void announce_short_disk(const partition_context& context, std::vector<std::string> groups) {
  note_short_disk(*context.directory, groups);
  const storage_wire::short_disk report{std::move(groups)};
  for (const auto& [node, gate] : context.options.storage->find_peers()) caf::anon_send(gate, report);
}

}  // namespace bulwark::consensus::partitions
