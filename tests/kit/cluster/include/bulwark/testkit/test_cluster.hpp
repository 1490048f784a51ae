// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "bulwark/node/application.hpp"
#include "bulwark/testkit/cluster_events.hpp"
#include "bulwark/testkit/cluster_options.hpp"
#include "bulwark/testkit/explore.hpp"
#include "bulwark/testkit/history.hpp"
#include "bulwark/testkit/test_node.hpp"

namespace bulwark::testkit {

/// Runs an application on a cluster of real nodes, in the test's thread and in virtual time. Only the
/// network, the disks and the clocks are simulated. See docs/cluster-testing.md.
///
/// Nothing happens between two calls of the test. All functions throw test_cluster_error on misuse, and if
/// something that they wait for does not happen.
class test_cluster {
 public:
  using node_list = std::vector<std::uint32_t>;

  /// Starts the nodes 1 to `node_count`, and waits until the cluster is stable.
  test_cluster(std::uint32_t node_count, const application& app, const test_cluster_options& options = {});
  /// Stops all nodes. The test fails if actors outlive their node's supervision tree.
  ~test_cluster();
  test_cluster(const test_cluster&) = delete;
  test_cluster& operator=(const test_cluster&) = delete;

  // -- nodes

  [[nodiscard]] test_node node(std::uint32_t id) const;
  /// Lists the nodes that are not retired.
  [[nodiscard]] node_list nodes() const;
  /// Picks a random node that is ready and neither paused nor draining. Waits if there is none.
  [[nodiscard]] test_node any_live_node();
  /// Waits until a majority follows one running node, and returns it.
  [[nodiscard]] std::uint32_t leader();
  /// Waits until a running node holds the lease for this key of a keyed service, and returns it.
  [[nodiscard]] std::uint32_t host_of(const std::string& service, const std::string& key);
  /// Does the same for a distributed child or a published name.
  [[nodiscard]] std::uint32_t host_of(const std::string& name);
  /// Returns the running actor at a path such as "n2/app/pricer", or null.
  [[nodiscard]] caf::actor find(const std::string& path) const;

  // -- calls

  /// Sends a request from a client on the node that `receiver` was obtained from, without waiting.
  template <class Answer = void, class... Arguments>
  auto start(const caf::expected<caf::actor>& receiver, Arguments... arguments) {
    const auto origin = node_of(receiver);
    return origin.start_in((*receiver)->home_system(),
                           bulwark::ask<Answer>(receiver, duration::max(), std::move(arguments)...));
  }

  /// Sends a request, and waits for its answer or error.
  template <class Answer = void, class... Arguments>
  auto try_call(const caf::expected<caf::actor>& receiver, Arguments... arguments) {
    return node_of(receiver).outcome_of_call(*start<Answer>(receiver, std::move(arguments)...));
  }

  /// Works like try_call(), but throws test_cluster_error instead of returning an error.
  template <class Answer = void, class... Arguments>
  auto call(const caf::expected<caf::actor>& receiver, Arguments... arguments) {
    return node_of(receiver).value_or_throw(try_call<Answer>(receiver, std::move(arguments)...));
  }

  /// Acts as a client that fails over. It awaits `make_future(services)` on any live node, and tries again
  /// unless that succeeds or is refused. The future must be idempotent.
  template <class Factory>
  auto await_with_retries(const Factory& make_future) {
    for (std::size_t attempt = 1;; ++attempt) {
      const auto origin = any_live_node();
      auto outcome = origin.try_await(make_future(origin.services()));
      if (outcome || !wait_before_retry(outcome.error(), attempt))
        return origin.value_or_throw(std::move(outcome));
    }
  }

  /// Waits until at most `pending_max` of the started calls are still pending.
  void wait_for_calls(std::size_t pending_max = 0);

  // -- time

  /// Returns the virtual time since the cluster was created.
  [[nodiscard]] duration elapsed() const;
  void advance(duration length);
  /// Lets actors handle this many messages, so that a test can place a fault between any two of them.
  void step(std::size_t turns = 1);
  /// Runs until the condition holds, checking it after every turn. Returns false after the timeout.
  [[nodiscard]] bool run_until(const std::function<bool()>& condition,
                               duration timeout = std::chrono::seconds{60});
  /// Waits until the running nodes agree on a leader and on who is up, and have spread the keys evenly.
  void wait_until_stable();

  // -- faults

  /// Ends the process as `kill -9` does. The node stays down until restart().
  void kill(std::uint32_t node);
  /// Stops the node gracefully, as SIGTERM does, and waits until it has exited.
  void drain(std::uint32_t node);
  /// Starts the node, after killing it if it runs, and waits until its supervision tree is ready.
  void restart(std::uint32_t node);
  /// Freezes the process, as SIGSTOP does.
  void pause(std::uint32_t node);
  void resume(std::uint32_t node);
  /// Crashes the actor at a path such as "n2/app/pricer", and lets its supervisor react.
  void crash(const std::string& path, const std::string& reason = "crash");
  /// Stops the machine. Writes that are not yet synced are lost or torn, and the peers are not told.
  void power_cut(std::uint32_t node);
  /// Stops the machine and gives it an empty disk.
  void lose_disk(std::uint32_t node);
  /// Sets how far the node's time of day is ahead of the true time. The offset may be negative.
  void skew_clock(std::uint32_t node, duration offset);

  /// Separates the two groups of nodes. If `others` is empty, it stands for all other nodes.
  void partition(const node_list& group, const node_list& others = {});
  /// Blocks only the packets from `senders` to `receivers`.
  void partition_one_way(const node_list& senders, const node_list& receivers = {});
  /// Sets delay and loss for all packets, or for those from and to one node.
  void set_network(const network_quality& quality);
  void set_network(std::uint32_t node, const network_quality& quality);
  /// Blocks all packets between the two nodes. Each of them still reaches the others.
  void break_link(std::uint32_t node, std::uint32_t peer);
  /// Limits the bandwidth between the two nodes in each direction.
  void slow_link(std::uint32_t node, std::uint32_t peer, std::uint64_t bytes_per_second);
  /// Makes each sync of the node's disk take this long. Only the log and the snapshots wait for it.
  void slow_disk(std::uint32_t node, duration sync_time);
  /// Makes the node's disk complete no write until heal().
  void hang_disk(std::uint32_t node);
  /// Makes each message on the node take this much processor time.
  void slow_node(std::uint32_t node, duration message_time);
  /// Freezes the node for `down_time` and then lets it run for `up_time`, again and again until heal().
  void flap(std::uint32_t node, duration down_time, duration up_time);
  /// Ends all partitions, delays and losses, and gives links, disks and nodes their capacity back.
  void heal();
  /// Calls heal(), corrects the clocks, resumes and restarts all nodes, and waits until stable.
  void recover();

  /// Injects random faults while the workload runs and its calls are pending, and then calls recover().
  void under_faults(const std::function<void()>& workload, const fault_options& options = {});

  // -- operations

  /// Does what `bulwark partition` does. The data moves while the cluster runs; wait_until_stable() waits for
  /// that.
  void enable_partitions(std::uint32_t count = 8, std::uint32_t copies = 3);
  /// Starts a new node, makes it a voter, and returns its ID.
  std::uint32_t add_node();
  /// Removes a node for good, whether it runs or not.
  void retire(std::uint32_t node);
  /// Drains the node and restarts it with another application. If that has its own message types, `release`
  /// names their namespace: with the releases "v1" and "v2", `v1::add` and `v2::add` are one message.
  void upgrade(std::uint32_t node, const application& app, const std::string& release = {});
  /// Upgrades one node after the other, and waits after each until the cluster is stable.
  void rolling_upgrade(const application& app, const std::string& release = {});

  /// Does what `bulwark upgrade finalize` does. See test_cluster_options::starts_unfinalized.
  void finalize_upgrade();

  // -- observation

  /// Returns the events for matchers, as in `EXPECT_THAT(cluster, InOrder(NodeDown(2)))`.
  [[nodiscard]] const cluster_events& events() const;
  /// Discards the recorded events.
  void forget();
  /// Returns the newest members and names that a running node knows, for the matchers View and Owner.
  [[nodiscard]] std::shared_ptr<const membership_group> group() const;
  /// Lists the faults, restarts, leader changes and failed calls with their times.
  [[nodiscard]] std::string timeline() const;
  /// Returns the latest log lines of all nodes.
  [[nodiscard]] std::string log() const;
  [[nodiscard]] cluster_traffic traffic() const;
  /// Returns a hash of every turn and every packet so far. It is equal in runs with the same seed.
  [[nodiscard]] std::uint64_t trace_hash() const;

 private:
  friend class patient_look<const test_cluster&>;

  [[nodiscard]] test_node node_of(const caf::expected<caf::actor>& handle) const;
  /// Returns false if there must be no further attempt.
  bool wait_before_retry(const caf::error& error, std::size_t attempt);

  std::unique_ptr<detail::cluster_state> state_;
};

std::ostream& operator<<(std::ostream& out, const test_cluster& cluster);

/// Makes EventuallySees() run a test cluster instead of waiting in real time.
template <>
class patient_look<const test_cluster&> final : public testing::MatcherInterface<const test_cluster&> {
 public:
  patient_look(testing::Matcher<const test_cluster&> expected, duration timeout)
      : expected_{std::move(expected)}, timeout_{timeout} {}

  bool MatchAndExplain(const test_cluster& cluster, testing::MatchResultListener* listener) const override;
  void DescribeTo(std::ostream* out) const override;

 private:
  const testing::Matcher<const test_cluster&> expected_;
  const duration timeout_;
  mutable bool has_timed_out_ = false;
};

}  // namespace bulwark::testkit
