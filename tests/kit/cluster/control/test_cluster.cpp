// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/testkit/test_cluster.hpp"

#include <charconv>
#include <exception>
#include <numeric>

#include "bulwark/actors/error_names.hpp"
#include "bulwark/supervision/core/probation.hpp"
#include "checks/exploration_run.hpp"
#include "cluster_health.hpp"
#include "fault_injector.hpp"
#include "random_faults.hpp"

namespace bulwark::testkit {

using detail::fault_injector;
using detail::node_name;

namespace {

bool is_splitting(const detail::cluster_state& cluster) {
  return std::ranges::any_of(cluster.running_processes(), [](const auto* process) {
    if (!process->is_live()) return false;
    const auto overview = process->partitions().overview();
    return overview.count < overview.wanted_count;
  });
}

test_cluster_options validated(std::uint32_t node_count, test_cluster_options options) {
  if (node_count == 0 || node_count > consensus::group_nodes_max)
    throw test_cluster_error{"a test cluster has " + std::to_string(node_count) + " nodes; expected 1 to " +
                             std::to_string(consensus::group_nodes_max)};
  for (const auto timeout : {options.call_timeout, options.blocking_timeout})
    if (timeout <= duration::zero() || timeout > std::chrono::years{1})
      throw test_cluster_error{"call_timeout and blocking_timeout must be above zero, and at most a year"};
  const auto& capacity = options.capacity;
  if (capacity.network_bytes_per_second < 1000 || capacity.disk_bytes_per_second < 1000)
    throw test_cluster_error{"the network and the disk need at least 1000 bytes per second"};
  if (capacity.sync_time <= duration::zero() || capacity.message_time < duration::zero())
    throw test_cluster_error{"sync_time must be above zero, and message_time must not be negative"};
  if (is_simulated())
    throw test_cluster_error{"this thread already has a test cluster; destroy that one first"};
  if (const auto* run = detail::exploration_run::current) options.seed = run->seed;
  return options;
}

/// Splits "n2/app/pricer" into the node and the path below its root.
std::pair<std::uint32_t, std::string> split_path(const std::string& path) {
  const auto slash = std::min(path.find('/'), path.size());
  std::uint32_t node = 0;
  if (path.starts_with('n')) std::from_chars(path.data() + 1, path.data() + slash, node);
  if (path.substr(0, slash) != node_name(node))
    throw test_cluster_error{"the path \"" + path + "\" must start with a node, as in \"n2/app/pricer\""};
  return {node, path.substr(std::min(slash + 1, path.size()))};
}

/// Waits until `find` returns a node instead of 0.
std::uint32_t wait_for_node(detail::cluster_state& cluster, const std::string& role,
                            const std::function<std::uint32_t()>& find) {
  std::uint32_t found = 0;
  cluster.wait_until(role, [&] {
    found = find();
    return found == 0 ? "there is none" : "";
  });
  return found;
}

void report_to_exploration(const detail::cluster_environment& environment) {
  auto* const run = detail::exploration_run::current;
  if (!run) return;
  ++run->clusters;
  run->timeline += environment.recorder.timeline();
  run->log += environment.recorder.log();
  run->trace_hash = random_stream::at(run->trace_hash) ^ environment.world.trace_hash();
}

}  // namespace

test_cluster::test_cluster(std::uint32_t node_count, const application& app,
                           const test_cluster_options& options)
    : state_{std::make_unique<detail::cluster_state>(validated(node_count, options))} {
  node_list voters(node_count);
  std::iota(voters.begin(), voters.end(), 1);
  const detail::installed_release release{with_parts_taken_in(app), options.release};
  while (nodes().size() < node_count)
    state_->add_machine(release, voters).restores_backup = !options.backup.empty();
  try {
    for (const auto id : voters) state_->start_process(id);
    wait_until_stable();
    if (options.partitions == 0) return;
    enable_partitions(options.partitions);
    wait_until_stable();
  } catch (...) {
    report_to_exploration(state_->environment);
    throw;
  }
}

test_cluster::~test_cluster() {
  report_to_exploration(state_->environment);
  if (std::uncaught_exceptions() > 0) return;
  try {
    if (const auto leftovers = state_->stop_and_find_leftovers(); !leftovers.empty())
      ADD_FAILURE()
          << "These actors are still running after their node's supervision tree has stopped. Put them "
             "under a supervisor, or link them to the actor that spawns them:"
          << leftovers;
  } catch (const test_cluster_error& problem) {
    ADD_FAILURE() << problem.what();
  }
}

// -- nodes

test_node test_cluster::node(std::uint32_t id) const { return {*state_, state_->node(id).id}; }

test_cluster::node_list test_cluster::nodes() const { return state_->node_ids(); }

test_node test_cluster::any_live_node() {
  const auto first_choice = state_->node_choices();
  return node(wait_for_node(*state_, "a live node", [&]() -> std::uint32_t {
    // The same draw gives the same node as long as that is live, whatever has happened to the others.
    const auto ids = nodes();
    for (std::size_t offset = 0; offset < ids.size(); ++offset) {
      const auto id = ids[(first_choice + offset) % ids.size()];
      if (state_->node(id).process->is_live()) return id;
    }
    return 0;
  }));
}

std::uint32_t test_cluster::leader() {
  return wait_for_node(*state_, "a leader with a majority",
                       [this] { return detail::agreed_leader(*state_); });
}

std::uint32_t test_cluster::host_of(const std::string& service, const std::string& key) {
  return wait_for_node(*state_, "a host of the key \"" + key + "\" in a keyed service \"" + service + '"',
                       [&] { return detail::find_key_host(*state_, service, key); });
}

std::uint32_t test_cluster::host_of(const std::string& name) {
  return wait_for_node(*state_, "a host of \"" + name + '"', [&]() -> std::uint32_t {
    const auto newest = group();
    if (!newest) return 0;
    const auto* entry = newest->names().whereis(placement::child_name(name));
    if (!entry) entry = newest->names().whereis(name);
    for (const auto* process : state_->running_processes())
      if (entry && process->branches().life() == entry->owner) return process->id();
    return 0;
  });
}

caf::actor test_cluster::find(const std::string& path) const {
  const auto [id, below_root] = split_path(path);
  if (!node(id).is_running()) return {};
  return state_->running_process(id).find(below_root);
}

test_node test_cluster::node_of(const caf::expected<caf::actor>& handle) const {
  if (!handle) throw test_cluster_error{"the receiver was not found: " + error_sentence(handle.error())};
  if (!*handle) throw test_cluster_error{"the receiver is a null handle"};
  return node(state_->process_of((*handle)->home_system()).id());
}

bool test_cluster::wait_before_retry(const caf::error& error, std::size_t attempt) {
  constexpr std::size_t attempts_max = 50;
  if (attempt == attempts_max || outcome_of(error) == request_outcome::refused) return false;
  advance(attempt * std::chrono::milliseconds{50});
  return true;
}

// -- time

void test_cluster::wait_for_calls(std::size_t pending_max) {
  state_->run_until([&] { return state_->calls.pending() <= pending_max; }, duration::max());
}

duration test_cluster::elapsed() const { return state_->environment.world.now(); }

void test_cluster::advance(duration length) { state_->advance(length); }

void test_cluster::step(std::size_t turns) {
  const auto goal = state_->turns() + turns;
  if (!state_->run_until([&] { return state_->turns() >= goal; }, std::chrono::hours{24}))
    state_->fail("step() needs a node that is neither down nor paused");
}

bool test_cluster::run_until(const std::function<bool()>& condition, duration timeout) {
  return state_->run_until(condition, timeout);
}

void test_cluster::wait_until_stable() {
  state_->wait_until("a stable cluster", [this] { return detail::find_instability(*state_); });
}

// -- faults

void test_cluster::kill(std::uint32_t node) {
  if (!state_->node(node).is_running()) return;
  fault_injector{*state_}.kill(node);
  // As after a real kill, the peers have seen its connections close before the test's next request.
  advance(std::chrono::milliseconds{5});
}

void test_cluster::drain(std::uint32_t node) {
  resume(node);
  fault_injector{*state_}.drain(node);
  const auto* process = state_->node(node).process;
  state_->wait_until("the exit of " + node_name(node),
                     [&] { return process->has_ended() ? "" : "it still runs"; });
}

void test_cluster::restart(std::uint32_t node) {
  if (state_->node(node).is_retired)
    throw test_cluster_error{node_name(node) + " is retired and cannot start"};
  kill(node);
  state_->start_process(node);
  state_->wait_until("the start of " + node_name(node), [&] {
    return state_->node(node).process->is_live() ? "" : "its supervision tree is not ready";
  });
}

void test_cluster::pause(std::uint32_t node) { fault_injector{*state_}.pause(node); }

void test_cluster::resume(std::uint32_t node) { fault_injector{*state_}.resume(node); }

void test_cluster::crash(const std::string& path, const std::string& reason) {
  const auto [id, below_root] = split_path(path);
  fault_injector{*state_}.crash(id, below_root, reason);
  auto& process = state_->running_process(id);
  state_->run_until([&] { return process.is_paused || process.has_ended() || !process.runtime().has_work(); },
                    std::chrono::seconds{1});
}

void test_cluster::power_cut(std::uint32_t node) { fault_injector{*state_}.power_cut(node); }

void test_cluster::lose_disk(std::uint32_t node) { fault_injector{*state_}.lose_disk(node); }

void test_cluster::skew_clock(std::uint32_t node, duration offset) {
  fault_injector{*state_}.skew_clock(node, offset);
}

void test_cluster::partition(const node_list& group, const node_list& others) {
  fault_injector{*state_}.partition(group, others, false);
}

void test_cluster::partition_one_way(const node_list& senders, const node_list& receivers) {
  fault_injector{*state_}.partition(senders, receivers, true);
}

void test_cluster::set_network(const network_quality& quality) {
  fault_injector{*state_}.set_network(nodes(), quality);
}

void test_cluster::set_network(std::uint32_t node, const network_quality& quality) {
  fault_injector{*state_}.set_network({node}, quality);
}

void test_cluster::break_link(std::uint32_t node, std::uint32_t peer) {
  fault_injector{*state_}.break_link(node, peer);
}

void test_cluster::slow_link(std::uint32_t node, std::uint32_t peer, std::uint64_t bytes_per_second) {
  fault_injector{*state_}.slow_link(node, peer, bytes_per_second);
}

void test_cluster::slow_disk(std::uint32_t node, duration sync_time) {
  fault_injector{*state_}.slow_disk(node, sync_time);
}

void test_cluster::hang_disk(std::uint32_t node) { fault_injector{*state_}.hang_disk(node); }

void test_cluster::slow_node(std::uint32_t node, duration message_time) {
  fault_injector{*state_}.slow_node(node, message_time);
}

void test_cluster::flap(std::uint32_t node, duration down_time, duration up_time) {
  fault_injector{*state_}.flap(node, down_time, up_time);
}

void test_cluster::heal() {
  state_->environment.recorder.note("the network is healed");
  fault_injector{*state_}.heal();
}

void test_cluster::recover() {
  state_->environment.recorder.note("all faults end");
  fault_injector{*state_}.heal();
  for (const auto id : nodes()) {
    skew_clock(id, {});
    resume(id);
  }
  const auto find_obstacle = [this] {
    for (const auto id : nodes()) state_->start_process(id);  // A node may have been draining.
    return detail::find_instability(*state_);
  };
  // A split waits for the end of a probation, which can outlast the usual timeout.
  if (is_splitting(*state_))
    static_cast<void>(state_->poll_until([&] { return find_obstacle().empty(); }, probation::length_max));
  state_->wait_until("the recovery of the cluster", find_obstacle);
}

void test_cluster::under_faults(const std::function<void()>& workload, const fault_options& options) {
  {
    detail::random_faults faults{*state_, options};
    workload();
    wait_for_calls();
  }
  recover();
}

// -- observation

const cluster_events& test_cluster::events() const { return state_->environment.recorder.events(); }

cluster_traffic test_cluster::traffic() const {
  return {state_->environment.network.bytes_sent(), state_->environment.bytes_logged};
}

void test_cluster::forget() { state_->environment.recorder.forget_events(); }

std::shared_ptr<const membership_group> test_cluster::group() const { return detail::newest_group(*state_); }

std::string test_cluster::timeline() const { return state_->environment.recorder.timeline(); }

std::string test_cluster::log() const { return state_->environment.recorder.log(); }

std::uint64_t test_cluster::trace_hash() const { return state_->environment.world.trace_hash(); }

std::ostream& operator<<(std::ostream& out, const test_cluster& cluster) {
  return out << "a cluster with this timeline:\n" << cluster.timeline();
}

bool patient_look<const test_cluster&>::MatchAndExplain(const test_cluster& cluster,
                                                        testing::MatchResultListener* listener) const {
  // After a failure, GoogleTest matches once more to get the explanation.
  if (!std::exchange(has_timed_out_, false))
    has_timed_out_ = !cluster.state_->poll_until([&] { return expected_.Matches(cluster); }, timeout_);
  return expected_.MatchAndExplain(cluster, listener);
}

void patient_look<const test_cluster&>::DescribeTo(std::ostream* out) const {
  *out << "within " << detail::duration_text(timeout_) << " of virtual time, ";
  expected_.DescribeTo(out);
}

}  // namespace bulwark::testkit
