// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "blocking_watchdog.hpp"
#include "bulwark/testkit/manual_scheduler.hpp"
#include "disk_waiters.hpp"
#include "virtual_multiplexer.hpp"
#include "world/virtual_process.hpp"

namespace bulwark::testkit::detail {

/// The actor system of one simulated process. It runs one turn at a time, in an order that the seed chooses.
class node_runtime {
 public:
  /// The calling thread must run as `process` here and in the destructor.
  node_runtime(virtual_process& process, simulation& world, virtual_disk& disk, blocking_watchdog& watchdog,
               const std::function<void(caf::actor_system_config&)>& configure);
  ~node_runtime();
  node_runtime(const node_runtime&) = delete;
  node_runtime& operator=(const node_runtime&) = delete;

  [[nodiscard]] caf::actor_system& system() const { return *system_; }
  [[nodiscard]] virtual_multiplexer& network() const { return network_; }

  /// Moves the actors' clock to the time of the simulation.
  void update_clock();
  /// Returns the time of the simulation at which the next timer is due, or a slow disk is ready.
  [[nodiscard]] duration next_timer() const;
  [[nodiscard]] std::size_t runnable_actors() const { return jobs_.size(); }
  [[nodiscard]] bool has_work() const { return !jobs_.empty() || network_.has_jobs() || has_due_timers_; }
  /// Lets one actor handle one message, runs the network, or fires the timers. If the processor is the limit,
  /// the application's actors get only half of the turns, because the others have reserved threads in
  /// production. @pre has_work()
  void run_turn(bool is_processor_limited);

  /// Names the actor that ran last, as in `"pricer" on n2`.
  [[nodiscard]] std::string last_actor() const;
  [[nodiscard]] std::vector<std::string> living_actors() const;
  /// Ends all actors, so that the system can be destroyed.
  void kill_all_actors();

 private:
  /// Returns whether the actor is new.
  bool track(const caf::scheduled_actor& actor);
  [[nodiscard]] duration next_actor_timer() const;
  /// Moves the jobs of the system's own actors to the front, and returns their number.
  std::size_t put_system_actors_first();
  void run_actor(std::size_t index);
  void finish_jobs();

  virtual_process& process_;
  simulation& world_;
  blocking_watchdog& watchdog_;
  disk_waiters disk_waiters_;
  random_stream schedule_;
  std::unique_ptr<caf::actor_system_config> config_;
  std::unique_ptr<caf::actor_system> system_;
  const manual_scheduler scheduler_{*system_};
  std::deque<caf::resumable*>& jobs_ = scheduler_.jobs();
  instant& time_ = scheduler_.time();
  virtual_multiplexer& network_;
  const std::size_t threads_of_caf_ = system_->detached_actors();
  const std::function<std::string()> describe_turn_ = [this] { return last_actor(); };
  bool has_due_timers_ = false;
  caf::actor_id last_actor_id_ = 0;
  std::unordered_map<caf::actor_id, caf::actor_addr> actors_;
  std::size_t prune_at_ = 256;
};

}  // namespace bulwark::testkit::detail
