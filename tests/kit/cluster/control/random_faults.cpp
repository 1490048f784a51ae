// SPDX-License-Identifier: BSD-3-Clause
#include "random_faults.hpp"

#include <algorithm>

#include "checks/exploration_run.hpp"

namespace bulwark::testkit::detail {

using namespace std::chrono_literals;

namespace {

/// Draws a duration up to `longest`, such that each of the given number of halvings is equally likely.
duration duration_of_any_scale(random_stream& random, duration longest, std::uint64_t halvings) {
  const auto bound = longest / (1 << random.below(halvings + 1));
  return uniform_duration(random, bound / 2, bound);
}

template <class T>
T pick_one(random_stream& random, const std::vector<T>& candidates) {
  return candidates[random.below(candidates.size())];
}

}  // namespace

random_faults::random_faults(cluster_state& cluster, fault_options options)
    : cluster_{cluster},
      options_{std::move(options)},
      calls_per_fault_{2u << cluster.environment.world.stream("fault rate").below(4)} {
  if (cluster_.calls.on_start) throw test_cluster_error{"calls of under_faults() cannot be nested"};
  if (options_.length_max <= 0s) throw test_cluster_error{"fault_options::length_max must be above zero"};
  using enum fault_kind;
  if (options_.kinds.empty())  // The most common faults are listed twice.
    options_.kinds = {kill,        kill,         drain,     pause,
                      pause,       crash_actor,  partition, one_way_partition,
                      bad_network, power_cut,    lost_disk, clock_skew,
                      slow_link,   broken_link,  slow_disk, hung_disk,
                      slow_node,   flapping_node};
  cluster_.calls.on_start = [this] { on_call(); };
  schedule_tick();
}

random_faults::~random_faults() { cluster_.calls.on_start = nullptr; }

void random_faults::after(duration delay, std::function<void()> action) {
  cluster_.environment.world.after(delay, [alive = std::weak_ptr{lifetime_}, action = std::move(action)] {
    if (!alive.expired()) action();
  });
}

void random_faults::on_call() {
  const auto id = 2 * ++cluster_.calls_under_faults - 1;
  auto random = cluster_.environment.world.stream("fault time", id);
  if (random.below(calls_per_fault_) == 0)
    after(duration_of_any_scale(random, 32ms, 6), [this, id] { inject(id); });
}

void random_faults::schedule_tick() {
  const auto id = 2 * ++cluster_.ticks_under_faults;
  auto random = cluster_.environment.world.stream("fault time", id);
  after(duration_of_any_scale(random, 8s, 7), [this, id] {
    inject(id);
    schedule_tick();
  });
}

void random_faults::inject(std::uint32_t id) {
  auto* const run = exploration_run::current;
  if (run && !run->allows(id)) return;
  if (injected_ >= options_.count_max || affected_nodes_.size() >= options_.concurrent_max) return;
  auto random = cluster_.environment.world.stream("fault", id);
  const auto kind = pick_one(random, options_.kinds);
  const auto node = pick_one(random, cluster_.node_ids());
  const bool outlasts_leases = random.below(3) == 0;
  const auto length = duration_of_any_scale(random, options_.length_max, outlasts_leases ? 0 : 8);
  if (affected_nodes_.contains(node) || !cluster_.node(node).is_running()) return;
  const auto undo = apply(kind, node, random);
  if (!undo) return;
  ++injected_;
  if (run) run->injected_faults.insert(id);
  affected_nodes_.insert(node);
  after(length, [this, node, undo] {
    affected_nodes_.erase(node);
    undo();
  });
}

random_faults::repair random_faults::apply(fault_kind kind, std::uint32_t node, random_stream& random) {
  const auto restart = [this, node] { cluster_.start_process(node); };
  switch (kind) {
    case fault_kind::kill: injector_.kill(node); return restart;
    case fault_kind::drain:
      injector_.drain(node);
      cluster_.node(node).restarts_after_drain = true;
      return restart;
    case fault_kind::pause: injector_.pause(node); return [this, node] { injector_.resume(node); };
    case fault_kind::crash_actor: return crash_actor(node, random);
    case fault_kind::partition: {
      // A third of the partitions, or fewer, leave the node connected to all peers but one.
      const auto peer = pick_one(random, cluster_.node_ids());
      if (peer != node && random.below(3) == 0) return injector_.partition({node}, {peer}, false);
      return injector_.partition({node}, {}, false);
    }
    case fault_kind::one_way_partition:
      if (random.below(2) == 0) return injector_.partition({node}, {}, true);
      return injector_.partition({}, {node}, true);
    case fault_kind::bad_network:
      injector_.set_network({node},
                            {.delay = duration_of_any_scale(random, 200ms, 5), .loss = random.next01() / 4});
      return [this, node] { injector_.set_network({node}, {}); };
    case fault_kind::power_cut: return cut_power(node, random);
    case fault_kind::lost_disk:
      // No replicated system survives the loss of half of its disks.
      if (cluster_.node_ids().size() < 3 || std::exchange(has_lost_disk_, true)) return nullptr;
      injector_.lose_disk(node);
      return restart;
    case fault_kind::clock_skew:
      injector_.skew_clock(node, uniform_duration(random, -5s, 5s));
      return [this, node] { injector_.skew_clock(node, {}); };
    case fault_kind::slow_link:
    case fault_kind::broken_link: return damage_link(kind, node, random);
    case fault_kind::slow_disk: return injector_.slow_disk(node, duration_of_any_scale(random, 2s, 7));
    case fault_kind::hung_disk: return injector_.hang_disk(node);
    case fault_kind::slow_node: return injector_.slow_node(node, duration_of_any_scale(random, 8ms, 6));
    case fault_kind::flapping_node: {
      const auto down_time = duration_of_any_scale(random, 2s, 3);
      return injector_.flap(node, down_time, duration_of_any_scale(random, 2s, 3));
    }
  }
  return nullptr;
}

random_faults::repair random_faults::damage_link(fault_kind kind, std::uint32_t node, random_stream& random) {
  auto peers = cluster_.node_ids();
  std::erase(peers, node);
  if (peers.empty()) return nullptr;
  const auto peer = pick_one(random, peers);
  if (kind == fault_kind::broken_link) return injector_.break_link(node, peer);
  return injector_.slow_link(node, peer, std::uint64_t{8000} << random.below(8));
}

random_faults::repair random_faults::crash_actor(std::uint32_t node, random_stream& random) {
  const auto& process = cluster_.running_process(node);
  std::vector<std::string> paths;
  for (const auto& [path, state] : process.children())
    if (path.starts_with("app/") && process.find(path)) paths.push_back(path);
  if (paths.empty()) return nullptr;
  injector_.crash(node, pick_one(random, paths), "random fault");
  return [] {};
}

random_faults::repair random_faults::cut_power(std::uint32_t node, random_stream& random) {
  std::vector victims{node};
  if (options_.concurrent_max > 1 && random.below(4) == 0) victims = cluster_.node_ids();
  for (const auto victim : victims) injector_.power_cut(victim);
  return [this, victims] {
    for (const auto victim : victims) cluster_.start_process(victim);
  };
}

}  // namespace bulwark::testkit::detail
