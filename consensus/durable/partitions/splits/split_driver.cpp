// SPDX-License-Identifier: BSD-3-Clause
#include "partitions/splits/split_driver.hpp"

#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/actors/spdlog.hpp"

namespace bulwark::consensus::splits {

namespace {

constexpr duration release_poll_pause = std::chrono::milliseconds{10};
constexpr duration obstacle_poll_pause = std::chrono::milliseconds{500};
/// A replica that has not cloned its parent within this time gets the rows over the network.
constexpr duration late_clone_time = std::chrono::seconds{30};
/// A pause is reported before the requests that wait for it fail.
constexpr duration reported_pause = std::chrono::seconds{5};
/// After this time, a child of the root that does not start no longer delays the others.
constexpr duration long_pause = std::chrono::seconds{10};

}  // namespace

later<split_reply> submit_split(const partitions::partition_context& context, std::uint32_t group,
                                const split_command& command) {
  return context.submit_to(group, encode(command)).then([](const std::string& encoded) -> later<split_reply> {
    if (auto reply = decode_reply(encoded)) return *std::move(reply);
    return partitions::temporary_error("the replica cannot split");
  });
}

bool lacks_space(const partitions::partition_context& context, std::uint32_t group, instant now) {
  const auto& storage = *context.options.storage;
  const auto port = storage.port_of_group(context.directory->name_of(group));
  return storage.status()->is_disk_short || (port && now < port->peer_short_until.load());
}

std::optional<later<done>> split_driver::next(instant now) {
  const auto& directory = *context_->directory;
  const auto layout = directory.layout();
  const auto& map = layout->map;
  std::erase_if(paused_since_, [&](const auto& entry) {
    return !map.is_unfinished(entry.first) || directory.leader_of(entry.first) != 0;
  });
  if (map.next_parent() == group_) return begin(map, now);

  const auto state = directory.splits_of(group_);
  std::optional<std::uint32_t> waiting, releasing;
  bool is_pausing = false;
  for (const auto child : map.splits.unfinished) {
    const auto& entry = map.partitions[child];
    if (map.shards().parent_of(child) != group_ || !entry.is_founded()) continue;
    const auto shards = map.shards().first_shards_of(child);
    if (!state.has_frozen(shards)) {
      if (!waiting && 2 * count_ready(entry) > entry.replicas.size()) waiting = child;
      continue;
    }
    if (directory.leader_of(child) == 0 &&
        now - paused_since_.try_emplace(child, now).first->second < long_pause)
      is_pausing = true;
    if (!state.has_sealed(shards)) {
      releasing = child;
      continue;
    }
    if (!state.seeds.contains(child))
      return context_->control(partitions::root_index,
                               placement::change_map_command(placement::finish_split{child}));
    if (may_drop(entry, child, now)) return drop(child);
  }
  if (releasing) return seal(*releasing);
  if (!waiting) obstacle_.clear();
  if (!waiting || is_pausing || now < next_attempt_) return std::nullopt;
  // A partition has been checked when its split began, and must not keep its replicas in place for long.
  if (group_ == partitions::root_index && waits_for_space(now)) return std::nullopt;
  return seal(*waiting);
}

bool split_driver::waits_for_space(instant now) {
  const bool is_short = lacks_space(*context_, group_, now);
  if (is_short) obstacle_ = "the disk of one of its replicas is almost full";
  return is_short;
}

/// The replicas of the group cannot move during its split, so that does not begin while it would have to
/// wait.
std::optional<later<done>> split_driver::begin(const placement::partition_map& map, instant now) {
  if (now < next_attempt_) return std::nullopt;
  next_attempt_ = now + obstacle_poll_pause;
  if (count_ready(map.partitions[group_]) < map.partitions[group_].replicas.size()) {
    obstacle_ = "one of its replicas is down, draining, on probation or catching up";
    return std::nullopt;
  }
  if (waits_for_space(now)) return std::nullopt;
  return submit(split_step::check, map.shards().count + 1)
      .then([this, version = map.version](const split_reply& reply) -> later<done> {
        obstacle_ = reply.obstacle;
        if (!obstacle_.empty()) return done{};
        next_attempt_ = {};
        return context_->control(partitions::root_index,
                                 placement::change_map_command(placement::begin_split{version}));
      });
}

later<done> split_driver::seal(std::uint32_t child) {
  return submit(split_step::seal, child).then([this](const split_reply& reply) {
    obstacle_ = reply.obstacle;
    if (!obstacle_.empty()) next_attempt_ = steady_now() + obstacle_poll_pause;
    silence_.saw(reply.holding, steady_now());
    return wait_for(release_poll_pause);
  });
}

/// A replica runs only with its clone, so a command that the new group has chosen proves that a majority has
/// the data durably.
later<done> split_driver::drop(std::uint32_t child) {
  return context_->submit_to(child, placement::end_cut_command(0))
      .then([this, child](const std::string&) { return submit(split_step::drop, child); })
      .then([this, child](const split_reply&) {
        if (context_->directory->splits_of(group_).seeds.contains(child)) return;  // Some jobs are left.
        spdlog::info("the partition {} has split off from {}", context_->directory->name_of(child),
                     context_->directory->name_of(group_));
      });
}

later<split_reply> split_driver::submit(split_step step, std::uint32_t child) const {
  return submit_split(*context_, group_,
                      {step, child, context_->directory->shards().first_shards_of(child), silence_.silent()});
}

std::size_t split_driver::count_ready(const placement::partition& entry) const {
  const auto census = context_->directory->census();
  return static_cast<std::size_t>(std::ranges::count_if(entry.replicas, [&](const auto& replica) {
    const auto* const summary = census->find(number(replica.node));
    return summary && summary->is_ready &&
           (group_ == partitions::root_index || census->is_in_sync(summary->node, group_));
  }));
}

bool split_driver::may_drop(const placement::partition& entry, std::uint32_t child, instant now) {
  if (context_->directory->leader_of(child) == 0) return false;
  const auto census = context_->directory->census();
  const auto runs = [&](const auto& replica) { return census->find(number(replica.node), child) != nullptr; };
  return std::ranges::all_of(entry.replicas, runs) ||
         now - served_since_.try_emplace(child, now).first->second >= late_clone_time;
}

std::string split_driver::describe_long_pause(instant now) const {
  for (const auto& [child, since] : paused_since_) {
    if (now - since < reported_pause) continue;
    if (child == context_->directory->shards().jobs())
      return "the jobs are paused, because most nodes of their new partition are down or still loading them";
    return "the keys of the new partition " + context_->directory->name_of(child) +
           " are paused, because a handler has not returned, or most of its nodes have not started it";
  }
  return {};
}

}  // namespace bulwark::consensus::splits
