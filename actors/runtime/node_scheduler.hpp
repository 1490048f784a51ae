// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "actor_flags.hpp"
#include "bulwark/actors/compat.hpp"
#include "worker_pool.hpp"

namespace bulwark {

/// The setting for node_config_options::spare_threads.
inline constexpr char spare_threads_setting[] = "scheduler.spare-threads";

/// Has actor systems of this configuration run their actors by a worker_pool in place of CAF's scheduler, and
/// with a node_clock; "scheduler.policy" has no effect then, the other settings of the scheduler have.
void use_node_scheduler(caf::actor_system_config& config);

/// A worker_pool whose jobs are actors: what the scheduler of a node is with either CAF.
class actor_threads : worker_pool::client {
 public:
  [[nodiscard]] scheduler_stats stats() const { return pool_->stats(); }
  [[nodiscard]] std::size_t throughput() const { return throughput_; }

  static inline constinit thread_local int short_turns = 0;  ///< that are open in this thread

 protected:
  explicit actor_threads(caf::actor_system& system) : home_{system} {}
  ~actor_threads() = default;

  /// Before all else. `host` is one for all threads: actors keep its address, and threads may end.
  void make_pool(actor_host host, const worker_pool_options& options, std::size_t throughput);
  /// `run_clock` gets a thread of its own.
  void start_threads(std::function<void()> run_clock);

  void push(caf::resumable* what) {
    const bool is_system = what->subtype() == caf::resumable::scheduled_actor &&
                           static_cast<caf::scheduled_actor*>(what)->getf(is_system_actor_flag);
    pool_->push(what, is_system ? worker_pool::system_lane : worker_pool::user_lane, short_turns > 0);
  }

  void stop_pool() { pool_->stop(); }
  /// Once its clock was told to stop.
  void join_clock() { timer_.join(); }
  /// After stop_pool(): one that did not get its turn; null if there is none.
  [[nodiscard]] caf::resumable* take_leftover() {
    return static_cast<caf::resumable*>(pool_->take_leftover());
  }

 private:
  bool run(worker_pool::job what) override;
  void release(worker_pool::job what) override;
  void takes_long(worker_pool::job what) override;
  void lacks_threads(const std::string& why) override;
  void host_thread(const char* name, const std::function<void()>& life) override;

  caf::actor_system& home_;
  actor_host host_{nullptr};
  std::size_t throughput_ = 0;
  std::thread timer_;
  std::unique_ptr<worker_pool> pool_;
};

/// Calls `take` with each actor that a message wakes, when it is given as the host of that.
template <class Take>
class taking_host final : public detail::host_of_caf {
 public:
#if CAF_MAJOR_VERSION == 0
  taking_host(caf::actor_system& system, Take take) : execution_unit{&system}, take_{std::move(take)} {}
  void exec_later(caf::resumable* job) override { take_(job); }
#else
  taking_host(caf::actor_system&, Take take) : take_{std::move(take)} {}
  void schedule(caf::resumable* job) override { take_(job); }
  void delay(caf::resumable* job) override { take_(job); }
  void start() override {}
  void stop() override {}
#endif

 private:
  Take take_;
};

// Of whichever scheduler a system has:

/// The host for actors that are run by another thread than one of the scheduler's.
[[nodiscard]] actor_host host_of(caf::actor_system& system);
/// Messages that an actor handles in one turn.
[[nodiscard]] std::size_t throughput_of(caf::actor_system& system);
void schedule_turn(caf::actor_system& system, caf::resumable* job);
/// Tells the hooks of a system of the calling thread.
void announce_thread(caf::actor_system& system);

}  // namespace bulwark
