// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client_calls.hpp"
#include "process/node_process.hpp"

namespace bulwark::testkit::detail {

struct simulated_node : machine {
  node_process* process = nullptr;  ///< The current process, or else the last one.
  bool restarts_after_drain = false;
  bool is_joining = false;
  bool is_retired = false;
  /// The node flaps for as long as this exists.
  std::shared_ptr<const void> flapping{};

  [[nodiscard]] bool is_running() const { return process && !process->has_ended(); }
};

/// Owns the machines and processes of a test cluster, and runs them.
class cluster_state {
 public:
  explicit cluster_state(const test_cluster_options& options);
  ~cluster_state();
  cluster_state(const cluster_state&) = delete;
  cluster_state& operator=(const cluster_state&) = delete;

  // -- machines and processes; none of these lets the cluster run

  simulated_node& add_machine(const installed_release& release, std::vector<std::uint32_t> initial_voters);
  [[nodiscard]] simulated_node& node(std::uint32_t id);
  [[nodiscard]] std::vector<std::uint32_t> node_ids() const;
  [[nodiscard]] std::ptrdiff_t voter_count() const;
  /// Throws if the node is down.
  [[nodiscard]] node_process& running_process(std::uint32_t id);
  [[nodiscard]] const std::vector<node_process*>& running_processes() const { return running_; }
  [[nodiscard]] node_process& process_of(const caf::actor_system& system);
  /// Does nothing if the node runs or is retired.
  void start_process(std::uint32_t id);
  /// Does nothing if the node is down.
  void end_process(std::uint32_t id);
  void replace_disk(std::uint32_t id);

  // -- running

  /// Checks the condition after every turn.
  bool run_until(const std::function<bool()>& condition, duration timeout);
  void advance(duration length);
  /// Checks an expensive condition at short intervals.
  bool poll_until(const std::function<bool()>& condition, duration timeout);
  /// Polls until `find_obstacle` returns an empty string, and otherwise throws with its last result.
  void wait_until(const std::string& goal, const std::function<std::string()>& find_obstacle);
  [[nodiscard]] std::uint64_t turns() const { return turns_; }
  /// Stops all supervision trees, and names the actors that are left.
  [[nodiscard]] std::string stop_and_find_leftovers();

  /// Throws test_cluster_error with the timeline.
  [[noreturn]] void fail(const std::string& problem) const;

  cluster_environment environment;
  client_calls calls{environment};
  random_stream node_choices = environment.world.stream("node choices");
  /// These count the opportunities for random faults, which derive their IDs from them.
  std::uint32_t calls_under_faults = 0;
  std::uint32_t ticks_under_faults = 0;

 private:
  /// Runs one turn or event, or moves the time. Returns false if nothing is left to do until the deadline.
  bool step(duration deadline);
  void run_turn(node_process& process);
  void on_root_exit(node_process& process);

  const machine_clocks true_clocks_{instant{std::chrono::hours{1}}, environment.options.start_time};
  virtual_process test_process_{"test", environment.world, true_clocks_, environment.world.stream("test")};
  const process_scope test_scope_{test_process_};
  std::map<std::uint32_t, simulated_node> nodes_;
  std::vector<std::unique_ptr<node_process>> processes_;
  std::vector<node_process*> running_;
  std::uint64_t turns_ = 0;
  std::uint64_t turns_when_time_moved_ = 0;
  bool is_in_turn_ = false;  ///< It stays set if a turn throws, because the cluster cannot continue then.
  bool is_stopping_ = false;
};

}  // namespace bulwark::testkit::detail
