// SPDX-License-Identifier: BSD-3-Clause
#include "cluster_state.hpp"

#include <algorithm>

#include "checks/exploration_run.hpp"
#include "node/drain_times.hpp"

namespace bulwark::testkit::detail {

using namespace std::chrono_literals;

namespace {

constexpr duration launcher_restart_delay = 500ms;
constexpr duration wait_timeout = 120s;

}  // namespace

cluster_state::cluster_state(const test_cluster_options& options) : environment{options} {}

cluster_state::~cluster_state() {
  for (const auto id : node_ids()) end_process(id);
  environment.world.drop_events();
  processes_.clear();
}

// -- machines and processes

simulated_node& cluster_state::add_machine(const installed_release& release,
                                           std::vector<std::uint32_t> initial_voters) {
  const auto id = static_cast<std::uint32_t>(nodes_.size() + 1);
  auto random = environment.world.stream("uptime", id);
  auto& added = nodes_[id];
  added.id = id;
  added.initial_voters = std::move(initial_voters);
  added.release = release;
  added.clocks = {instant{uniform_duration(random, 1h, 1000h)}, environment.options.start_time};
  added.message_time = environment.options.capacity.message_time;
  replace_disk(id);
  return added;
}

void cluster_state::replace_disk(std::uint32_t id) {
  const auto random = environment.world.stream("disk of " + node_name(id), node(id).starts);
  node(id).disk = std::make_shared<virtual_disk>(environment.world, random, environment.options.capacity,
                                                 environment.bytes_logged);
}

simulated_node& cluster_state::node(std::uint32_t id) {
  if (!nodes_.contains(id))
    throw test_cluster_error{"there is no node " + std::to_string(id) + "; expected 1 to " +
                             std::to_string(nodes_.size())};
  return nodes_.at(id);
}

std::vector<std::uint32_t> cluster_state::node_ids() const {
  std::vector<std::uint32_t> ids;
  for (const auto& [id, entry] : nodes_)
    if (!entry.is_retired) ids.push_back(id);
  return ids;
}

std::ptrdiff_t cluster_state::voter_count() const {
  return std::ranges::count_if(
      nodes_, [](const auto& entry) { return !entry.second.is_retired && !entry.second.is_joining; });
}

node_process& cluster_state::running_process(std::uint32_t id) {
  if (!node(id).is_running()) fail(node_name(id) + " is down; restart() it first");
  return *node(id).process;
}

node_process& cluster_state::process_of(const caf::actor_system& system) {
  for (const auto& process : processes_)
    if (&process->runtime().system() == &system) return *process;
  throw test_cluster_error{"the actor belongs to no node of this cluster; get it from node(n).services()"};
}

void cluster_state::start_process(std::uint32_t id) {
  auto& host = node(id);
  if (host.is_running() || host.is_retired || is_stopping_) return;
  if (++host.starts > 1) environment.recorder.note(node_name(id) + " starts");
  host.restarts_after_drain = false;
  auto& process = *processes_.emplace_back(std::make_unique<node_process>(environment, host));
  try {
    process.start(node_ids(), [this, &process] { on_root_exit(process); });
  } catch (const std::exception& problem) {
    process.freeze();
    throw test_cluster_error{node_name(id) + " cannot start: " + problem.what()};
  }
  host.process = &process;
  running_.push_back(&process);
}

void cluster_state::end_process(std::uint32_t id) {
  if (!node(id).is_running()) return;
  auto* const process = node(id).process;
  process->freeze();
  std::erase(running_, process);
  calls.fail_all_on(*process);
}

void cluster_state::on_root_exit(node_process& process) {
  if (process.has_ended() || is_stopping_) return;
  const bool has_drained = process.phase() == node::node_phase::draining;
  environment.recorder.note(process.name() +
                            (has_drained ? " has stopped" : " exits because its root supervisor gave up"));
  end_process(process.id());
  if (has_drained && !node(process.id()).restarts_after_drain) return;
  environment.world.after(launcher_restart_delay, [this, &process] {
    if (node(process.id()).process == &process) start_process(process.id());
  });
}

// -- running

bool cluster_state::step(duration deadline) {
  auto& world = environment.world;
  for (auto* process : running_) {
    if (process->is_paused || !process->runtime().has_work() || process->blocked_until() > world.now())
      continue;
    run_turn(*process);
    return true;
  }
  auto next = world.next_event_time();
  if (next <= world.now()) {
    world.run_next_event();
    return true;
  }
  for (auto* process : running_) {
    if (process->is_paused) continue;
    const auto wakeup = process->runtime().has_work() ? world.now() : process->runtime().next_timer();
    next = std::min(next, std::max(wakeup, process->blocked_until()));
  }
  if (const auto time = std::min(next, deadline); time > world.now()) {
    world.set_time(time);
    turns_when_time_moved_ = turns_;
  }
  for (auto* process : running_) process->runtime().update_clock();
  return next <= deadline;
}

void cluster_state::run_turn(node_process& process) {
  const auto runnable_elsewhere = [&] {
    std::size_t count = 0;
    for (auto* other : running_)
      if (other != &process) count += other->runtime().runnable_actors();
    return count;
  };
  const auto runnable_before = runnable_elsewhere();
  is_in_turn_ = true;
  process.run_turn();
  if (runnable_elsewhere() != runnable_before)
    fail(
        process.runtime().last_actor() +
        " used an actor handle of another node, which bypasses the network. Await a future on the node whose "
        "services it uses, and keep no handles in variables that nodes share");
  if (++turns_ - turns_when_time_moved_ > environment.options.turns_per_instant_max)
    fail("actors have handled " + std::to_string(environment.options.turns_per_instant_max) +
         " messages without waiting, so virtual time cannot pass. The last was " +
         process.runtime().last_actor() + ". Put a delay into its loop");
  is_in_turn_ = false;
}

bool cluster_state::run_until(const std::function<bool()>& condition, duration timeout) {
  if (is_in_turn_)
    throw test_cluster_error{
        "the cluster cannot run from inside one of its actors, or after one has misused it"};
  const auto now = environment.world.now();
  const auto deadline = now + std::min(timeout, duration::max() / 2 - now);
  while (!condition())
    if (!step(deadline)) return condition();
  return true;
}

void cluster_state::advance(duration length) {
  run_until([] { return false; }, length);
}

bool cluster_state::poll_until(const std::function<bool()>& condition, duration timeout) {
  constexpr duration interval = 10ms;
  for (auto left = timeout; !condition(); left -= interval) {
    if (left <= duration::zero()) return false;
    advance(std::min(left, interval));
  }
  return true;
}

void cluster_state::wait_until(const std::string& goal, const std::function<std::string()>& find_obstacle) {
  const auto deadline = environment.world.now() + wait_timeout;
  std::string obstacle;
  const auto is_over = [&] {
    obstacle = find_obstacle();
    return obstacle.empty() || environment.world.now() >= deadline;
  };
  poll_until(is_over, wait_timeout);
  if (!obstacle.empty())
    fail("timed out after " + duration_text(wait_timeout) + " of virtual time while waiting for " + goal +
         ": " + obstacle);
}

std::string cluster_state::stop_and_find_leftovers() {
  if (is_in_turn_) return {};
  is_stopping_ = true;
  for (auto& [id, machine] : nodes_) {
    machine.flapping.reset();
    machine.message_time = {};
    machine.disk->set_sync_time(machine_capacity{}.sync_time);
  }
  for (auto* process : running_) {
    process->is_paused = false;
    calls.fail_all_on(*process);
    caf::anon_send(process->find({}), stop_tree{node::tree_stop_timeout_ms});
    process->find({})->attach_functor(
        [process] { process->after({}, [process] { process->branches().services().close(); }); });
  }
  const auto is_empty = [](node_process* process) {
    return process->runtime().system().registry().running() == 0;
  };
  poll_until([&] { return std::ranges::all_of(running_, is_empty); }, 60s);
  std::string leftovers;
  for (auto* process : running_)
    for (const auto& label : process->runtime().living_actors())
      leftovers += "\n  " + label + " on " + process->name();
  return leftovers;
}

void cluster_state::fail(const std::string& problem) const {
  if (exploration_run::current) throw test_cluster_error{problem};  // Its report has the timeline.
  throw test_cluster_error{problem + "\nTimeline:\n" + environment.recorder.timeline()};
}

}  // namespace bulwark::testkit::detail
