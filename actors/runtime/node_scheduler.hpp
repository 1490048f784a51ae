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

/// Replaces CAF's scheduler and clock with a worker_pool and a node_clock. "scheduler.policy" then has no
/// effect, but the other scheduler settings still apply.
void use_node_scheduler(caf::actor_system_config& config);

/// Runs actors on a worker_pool. The node schedulers for both versions of CAF derive from this class.
class actor_threads : worker_pool::client {
 public:
  [[nodiscard]] scheduler_stats stats() const { return pool_->stats(); }
  [[nodiscard]] std::size_t throughput() const { return throughput_; }

  /// This counts the thread's open short_turn scopes.
  static inline constinit thread_local int short_turns = 0;

 protected:
  explicit actor_threads(caf::actor_system& system) : actor_system_{system} {}
  ~actor_threads() = default;

  /// Call this first. All threads share `host`, because actors keep its address and threads may exit.
  void make_pool(actor_host host, const worker_pool_options& options, std::size_t throughput);
  /// `run_clock` gets a thread of its own.
  void start_threads(std::function<void()> run_clock);

  void push(caf::resumable* task) {
    const auto* const actor = task->subtype() == caf::resumable::scheduled_actor
                                  ? static_cast<caf::scheduled_actor*>(task)
                                  : nullptr;
    if (actor && actor->getf(makes_batches_flag)) return pool_->push_unhurried(task);
    const bool is_system = actor && actor->getf(is_system_actor_flag);
    pool_->push(task, is_system ? worker_pool::system_lane : worker_pool::user_lane, short_turns > 0);
  }

  void stop_pool() { pool_->stop(); }
  /// Call this after stopping the clock.
  void join_clock() { timer_.join(); }
  /// Returns an actor that was still queued after stop_pool(), or null if there is none.
  [[nodiscard]] caf::resumable* take_leftover() {
    return static_cast<caf::resumable*>(pool_->take_leftover());
  }

 private:
  bool run(worker_pool::job task) override;
  void release(worker_pool::job task) override;
  void takes_long(worker_pool::job task) override;
  void lacks_threads(const std::string& reason) override;
  void host_thread(const char* name, const std::function<void()>& body) override;

  caf::actor_system& actor_system_;
  actor_host host_{nullptr};
  std::size_t throughput_ = 0;
  std::thread timer_;
  std::unique_ptr<worker_pool> pool_;
};

/// When a message is enqueued with this host, each actor that it wakes is passed to `callback`.
template <class Callback>
class taking_host final : public detail::host_of_caf {
 public:
#if CAF_MAJOR_VERSION == 0
  taking_host(caf::actor_system& system, Callback callback)
      : execution_unit{&system}, callback_{std::move(callback)} {}
  void exec_later(caf::resumable* job) override { callback_(job); }
#else
  taking_host(caf::actor_system&, Callback callback) : callback_{std::move(callback)} {}
  void schedule(caf::resumable* job) override { callback_(job); }
  void delay(caf::resumable* job) override { callback_(job); }
  void start() override {}
  void stop() override {}
#endif

 private:
  Callback callback_;
};

// The following functions work with any scheduler.

/// Returns the host for actors that run outside the scheduler's threads.
[[nodiscard]] actor_host host_of(caf::actor_system& system);
/// Returns the maximum number of messages that an actor handles in one turn.
[[nodiscard]] std::size_t throughput_of(caf::actor_system& system);
void schedule_turn(caf::actor_system& system, caf::resumable* job);
/// Announces the calling thread to the thread hooks of the system.
void announce_thread(caf::actor_system& system);

}  // namespace bulwark
