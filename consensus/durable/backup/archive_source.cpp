// SPDX-License-Identifier: BSD-3-Clause
#include "backup/archive_source.hpp"

#include "backup/backup_cut.hpp"
#include "log/random_not_zero.hpp"

namespace bulwark::consensus {

namespace {

using archive_wire::log_piece;
using partitions::context_ptr, partitions::root_index, partitions::temporary_error;

constexpr duration archive_read_timeout = std::chrono::seconds{10};

/// Returns null if the node cannot be reached yet.
caf::actor backup_service_on(const partitions::partition_context& context, std::uint32_t node) {
  if (node == context.directory->self()) return context.local_backups();
  seek_endpoint(*context.names, node, partitions::partition_endpoint);
  return context.directory->endpoints().find(node, partitions::partition_endpoint);
}

std::uint32_t leader_of_group(const partitions::partition_directory& directory, std::uint32_t group) {
  return group == root_index ? directory.self() : directory.leader_of(group);
}

/// Lists the nodes that may have a log of the group. The best one comes last.
std::vector<std::uint32_t> log_holders(const partitions::partition_context& context, std::uint32_t group) {
  const auto leader = leader_of_group(*context.directory, group);
  auto nodes = context.nodes();
  std::erase_if(nodes, [&](std::uint32_t node) {
    return node == leader || context.directory->has_lost(node) ||
           (group != root_index && !context.directory->census()->find(node, group));
  });
  if (leader != 0) nodes.push_back(leader);
  return nodes;
}

later<log_piece> read_from_any(const context_ptr& context, std::vector<std::uint32_t> nodes,
                               const archive_wire::read_log& request) {
  if (nodes.empty()) return log_piece{.is_gone = true};
  const auto service = backup_service_on(*context, nodes.back());
  if (!service) return temporary_error("n" + std::to_string(nodes.back()) + " cannot be reached");
  nodes.pop_back();
  return ask(service, archive_read_timeout, request)
      .reads_only()
      .then([=](log_piece piece) -> later<log_piece> {
        if (piece.is_gone) return read_from_any(context, nodes, request);
        return piece;
      });
}

}  // namespace

archive_source::archive_source(const services& names)
    : context_{partitions::partition_directory::of(names)->context} {}

later<marked_moment> archive_source::mark_moment() const {
  const auto attempt = [context = context_]() -> later<marked_moment> {
    const auto cut = std::make_shared<partitions::backup_cut>(context);
    marked_moment moment{0, cut->shards, {root_index}, placement::begin_cut_command(cut->id)};
    std::string leaderless;
    for (std::uint32_t partition = 0; cut->shards.count > 0 && partition <= cut->shards.count; ++partition) {
      if (context->directory->leader_of(partition) != 0)
        moment.groups.push_back(partition);
      else if (!cut->try_leave_out(partition))
        leaderless += ' ' + context->directory->name_of(partition);
    }
    if (!leaderless.empty()) return temporary_error("these partitions have no leader:" + leaderless);
    return cut->run(done{}).then([cut, moment]() mutable {
      moment.time_ms = cut->time_ms();
      return moment;
    });
  };
  return later<done>{done{}}.reads_only().then(attempt).to_the_end();
}

later<log_piece> archive_source::read_log(std::uint32_t group, std::uint64_t first) const {
  return later<done>{done{}}.reads_only().then([context = context_, group, first]() -> later<log_piece> {
    if (leader_of_group(*context->directory, group) == 0)
      return temporary_error("the partition " + context->directory->name_of(group) + " has no leader");
    return read_from_any(context, log_holders(*context, group), {group, first});
  });
}

base_capture archive_source::choose_capture(std::uint32_t group) const {
  return {random_not_zero(), group, leader_of_group(*context_->directory, group)};
}

later<partitions::capture_reply> archive_source::read_capture(const base_capture& capture,
                                                              std::uint64_t offset,
                                                              std::uint32_t bytes_max) const {
  const auto service = capture.node == 0 ? caf::actor{} : backup_service_on(*context_, capture.node);
  if (!service)
    return temporary_error("the leader of " + context_->directory->name_of(capture.group) +
                           " cannot be reached");
  return ask(service, archive_read_timeout,
             archive_wire::capture_base{{capture.id, capture.group, false, offset, bytes_max}});
}

void archive_source::discard(const base_capture& capture) const {
  if (const auto service = capture.node == 0 ? caf::actor{} : backup_service_on(*context_, capture.node))
    caf::anon_send(service, partitions::discard_captures{capture.id});
}

void archive_source::keep_logs_after(
    const std::optional<std::map<std::uint32_t, std::uint64_t>>& archived) const {
  auto& positions = context_->options.storage->archived();
  if (!archived) return positions.set(std::nullopt);
  rows::archive_positions::slots by_name;
  for (const auto& [group, last] : *archived)
    if (group == root_index || (is_partitioned() && group <= context_->directory->count()))
      by_name[context_->directory->name_of(group)] = slot{last};
  positions.set(std::move(by_name));
}

}  // namespace bulwark::consensus
