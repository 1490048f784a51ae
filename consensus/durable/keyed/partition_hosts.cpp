// SPDX-License-Identifier: BSD-3-Clause
#include "partition_hosts.hpp"

#include "bulwark/actors/stable_ref.hpp"
#include "bulwark/consensus/group_member.hpp"
#include "key_host.hpp"

namespace bulwark::consensus::keys {

std::shared_ptr<partition_hosts> partition_hosts::make(const services& names, std::string table) {
  const auto directory = partitions::partition_directory::of(names);
  if (!directory) return nullptr;
  auto hosts = std::make_shared<partition_hosts>(directory, std::move(table));
  const auto dispatch = [hosts](letter message) {
    const auto host_of = [&](std::uint32_t shard) {
      const auto shards = hosts->directory().shards();
      return shards.count > 0 ? hosts->find(hosts->directory().self(), shards.partition_of(shard))
                              : caf::actor{};
    };
    caf::actor host;
    if (message.content.match_elements<key_call>())
      host = host_of(shard_of(message.content.get_as<key_call>(0).key));
    if (message.content.match_elements<key_batches::call_batch>())
      host = host_of(message.content.get_as<key_batches::call_batch>(0).shard);
    if (host) return post_letter(host, std::move(message));
    answer_letter(message, caf::make_message(caf::make_error(service_error::not_handled)));
  };
  directory->endpoints().offer(hosts->table_, make_relay(names.envoy()->home_system(), dispatch));
  return hosts;
}

caf::actor partition_hosts::reference_to(std::uint32_t partition) const {
  const std::lock_guard guard{mutex_};
  return caf::actor_cast<caf::actor>(references_[partition]);
}

void partition_hosts::start_missing(const caf::actor& supervisor, const node_context& node,
                                    const keyed_kind& kind) {
  const auto shards = directory_->shards();
  const auto moved = directory_->moved_shards(table_);
  for (std::uint32_t partition = 0; partition <= shards.count; ++partition) {
    if (!directory_->leads(partition) || (moved & shards.shards_of(partition)) == 0 ||
        find(node.node, partition))
      continue;
    auto reference = reference_to(partition);
    if (!reference || ref_stats(reference).state == ref_state::closed) {
      reference = make_stable_ref(supervisor->home_system(), {.name = "host"});
      const std::lock_guard guard{mutex_};
      references_[partition] = reference.address();
    }
    auto context = node;
    context.state = directory_->proxy_of(supervisor->home_system(), partition, table_);
    const auto start = [context, kind, scope = host_scope{shared_from_this(), partition}](
                           caf::actor_system& system, const caf::actor&) {
      return spawn_key_host(system, context, kind, nullptr, scope);
    };
    // The supervisor refuses a child that it is already restarting.
    caf::anon_send(supervisor,
                   start_child{member_child("host-" + directory_->name_of(partition), reference, start)});
  }
}

caf::actor partition_hosts::find(std::uint32_t node, std::uint32_t partition) const {
  if (node != directory_->self()) return directory_->endpoints().find(node, table_);
  const auto reference = reference_to(partition);
  return reference && ref_stats(reference).state == ref_state::bound ? reference : caf::actor{};
}

bool partition_hosts::is_handing_over(std::uint32_t node, std::uint32_t partition) const {
  if (node == directory_->self() || !directory_->leads(partition)) return false;
  const auto census = directory_->census();
  const auto* replica = census->find(node, partition);
  return census->find(node) && (!replica || !replica->votes || replica->leader == directory_->self());
}

}  // namespace bulwark::consensus::keys
