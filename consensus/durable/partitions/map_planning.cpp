// SPDX-License-Identifier: BSD-3-Clause
#include "partitions/map_planning.hpp"

#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/consensus/cluster_version.hpp"
#include "partitions/splits/split_driver.hpp"

namespace bulwark::consensus::partitions {

namespace {

using placement::node_condition;

constexpr duration endpoint_lookup_time = std::chrono::milliseconds{100};
constexpr duration leaderless_after = std::chrono::seconds{5};

/// The command is void if another node was faster.
later<done> submit_map(const partition_context& context, const placement::map_command& command) {
  return context.submit_to(root_index, placement::change_map_command(command)).then([](const std::string&) {
  });
}

/// The partitions cannot be taken back, so they are not created while their splits would have to wait.
later<done> split_root_if_ready(const context_ptr& context, const placement::create_partitions& plan) {
  if (splits::lacks_space(*context, root_index, steady_now()))
    return temporary_error("the disk of a node is almost full; give it more space first");
  return splits::submit_split(*context, root_index, {splits::split_step::check, 0, migration::all_shards})
      .reads_only()
      .then([context, plan](const splits::split_reply& reply) -> later<done> {
        if (!reply.obstacle.empty())
          return temporary_error(reply.obstacle + "; wait until that has finished");
        return submit_map(*context, placement::split_root{plan});
      });
}

later<done> submit_first_map(const context_ptr& shared, const partition_request& request) {
  const auto& context = *shared;
  const auto& directory = *context.directory;
  if (directory.count() > 0) return done{};
  placement::cluster_view view;
  for (const auto node : context.nodes()) {
    if (node != directory.self() && !directory.endpoints().find(node, partition_endpoint))
      return temporary_error(
          to_string(node_id{node}) +
          " is down, or runs a release without partitions; start, upgrade or retire it first");
    if (const auto place = context.options.placement_of(node); !place.is_retiring)
      view[node_id{node}].zone = place.zone;
  }
  const auto plan = placement::plan_partitions(view, request.count_for(view.size()) + 1, request.copies);
  if (!plan)
    return temporary_error(std::to_string(request.copies) +
                           " copies need as many nodes, but the cluster has " + std::to_string(view.size()) +
                           "; add nodes first");
  const auto& storage = context.options.storage;
  const bool clones_keys = is_upgrade_finalized() && storage && storage->status()->is_used();
  return clones_keys ? split_root_if_ready(shared, *plan) : submit_map(context, *plan);
}

}  // namespace

placement::cluster_view current_view(const partition_context& context) {
  const auto census = context.directory->census();
  const auto moves = context.directory->moves();
  placement::cluster_view view;
  for (const auto node : context.nodes()) {
    const auto place = context.options.placement_of(node);
    auto condition = node_condition::up;
    if (const auto* summary = census->find(node); !summary)
      condition = place.is_retiring ? node_condition::failed : node_condition::down;
    else if (place.is_retiring)
      condition = node_condition::retiring;
    else if (!summary->is_ready)
      condition = node_condition::draining;
    view[node_id{node}] = {condition, place.zone, moves.should_avoid(node_id{node})};
  }
  return view;
}

later<done> create_map(const context_ptr& context, const partition_request& request) {
  const auto probe_nodes = [context] {
    for (const auto node : context->nodes()) seek_endpoint(*context->names, node, partition_endpoint);
    return wait_for(endpoint_lookup_time);
  };
  return later<done>{done{}}.then(probe_nodes).reads_only().then([=] {
    return submit_first_map(context, request);
  });
}

later<done> grow_map(const context_ptr& context, std::uint32_t count) {
  const auto layout = context->directory->layout();
  const auto current = context->directory->count();
  if (count < current || count == std::max(current, layout->map.splits.wanted_count)) return done{};
  if (!is_upgrade_finalized())
    return caf::make_error(caf::sec::invalid_argument, unfinalized_text("splitting partitions"));
  return context->control(root_index, placement::change_map_command(placement::want_partitions{count}));
}

std::optional<placement::map_command> map_planner::next(const partition_context& context, instant now) {
  if (now - started_at_ < placement::summary_lifetime) return std::nullopt;
  const auto replace_after = context.node.replace_after;
  auto view = current_view(context);
  for (auto& [node, info] : view) {
    auto& last_heard = last_heard_.try_emplace(node, now).first->second;
    if (info.condition != node_condition::down) last_heard = now;
    if (replace_after > duration::zero() && now - last_heard >= replace_after)
      info.condition = node_condition::failed;
  }
  const auto layout = context.directory->layout();
  std::set<std::uint32_t> leaderless;
  for (std::uint32_t index = 0; index < layout->map.partitions.size(); ++index) {
    auto& last_led = last_led_.try_emplace(index, now).first->second;
    if (context.directory->leader_of(index) != 0 || !layout->map.partitions[index].is_founded())
      last_led = now;
    if (now - last_led >= leaderless_after) leaderless.insert(index);
  }
  return placement::plan_next(layout->map, view, leaderless, context.directory->moves().overdue());
}

}  // namespace bulwark::consensus::partitions
