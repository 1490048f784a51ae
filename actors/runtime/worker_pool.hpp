// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <sys/types.h>

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "alarm_timer.hpp"
#include "bulwark/actors/core/thread_budget.hpp"
#include "bulwark/actors/scheduler_stats.hpp"
#include "parking_spot.hpp"
#include "turn_history.hpp"

namespace bulwark {

struct worker_pool_options {
  std::size_t width = 2;         ///< The number of parallel turns per lane.
  std::size_t spares_max = 256;  ///< The maximum number of replacements for blocked threads per lane.
  /// Unused spare threads are kept for this long, and exit within twice this time.
  duration spares_kept = std::chrono::seconds{2};
};

/// Manages the threads that run actors. It is independent of CAF, so that the thread sanitizer can check it.
///
/// Jobs wait in two FIFO lanes. Each lane has its own thread_budget, and there are always enough threads for
/// both. Any thread serves either lane. The first job that a turn schedules is *handed over*: the same thread
/// runs it next, and no other thread is woken. A monitor thread requeues that job if the turn takes long, and
/// replaces blocked threads. The monitor sleeps while no turn runs.
///
/// Invariants: (1) If a waiting job may begin, a thread is waking up. Only one thread wakes at a time, and
///                 it wakes the next.
///             (2) If a job is handed over or deferred, or waits for a thread that could be added, a check
///                 by the monitor is pending.
///             For the jobs of a `gathering`, both hold once it is destroyed.
/// Owner:      thread-safe
class worker_pool {
 public:
  using job = void*;
  enum lane : std::uint8_t { system_lane, user_lane };

  /// Defines how jobs are run. The pool holds no lock while it calls these functions.
  class client {
   public:
    /// Runs one turn. Returns true if the job needs another.
    virtual bool run(job task) = 0;
    /// Releases the job after its last turn.
    virtual void release(job task) = 0;
    /// The monitor calls this periodically during a long turn. The job is not released during the call.
    virtual void takes_long(job task) = 0;
    /// The monitor calls this when jobs are waiting and no thread can be added.
    virtual void lacks_threads(const std::string& reason) = 0;
    /// Wraps the main function of each thread.
    virtual void host_thread(const char* name, const std::function<void()>& body) = 0;

   protected:
    ~client() = default;
  };

  /// Batches the jobs that the current thread pushes: no worker is woken until this object is destroyed, so
  /// the thread must not block in between. A worker woken for the first job would be asleep again before the
  /// second arrives.
  class gathering {
   public:
    gathering() { this_gathering = this; }
    ~gathering();
    gathering(const gathering&) = delete;
    gathering& operator=(const gathering&) = delete;

   private:
    friend worker_pool;
    worker_pool* pool_ = nullptr;  ///< The pool that received the jobs.
  };

  worker_pool(client& jobs, const worker_pool_options& options);
  ~worker_pool() { stop(); }
  worker_pool(const worker_pool&) = delete;
  worker_pool& operator=(const worker_pool&) = delete;

  /// Jobs may be pushed before this call. Throws std::system_error if the initial threads cannot be created.
  void start();

  /// Set `turn_ends` if the caller's own turn, if any, will finish within microseconds.
  void push(job task, lane to, bool turn_ends = false);
  /// Pushes a system job that does better with more input. If a turn calls this, the job is *deferred*: it
  /// waits until some thread has nothing else to run, or for the monitor's next check at most.
  void push_unhurried(job task);

  /// Declares that the calling thread's turn, if any, may take long. Other threads then run the jobs that it
  /// has handed over.
  static void expect_long_turn();

  /// Gives one turn to each job that waits now, and waits for all turns to end.
  void stop();
  /// Returns a job that was still queued after stop(), or null if there is none.
  [[nodiscard]] job take_leftover();

  [[nodiscard]] scheduler_stats stats();

 private:
  using pool_lock = std::unique_lock<std::mutex>;
  static constexpr std::array all_lanes{system_lane, user_lane};  ///< The lanes are served in this order.
  static constexpr std::chrono::milliseconds check_interval{1};

  struct lane_state {
    thread_budget budget;
    std::deque<job> jobs{};
    std::atomic<bool> has_jobs{false};  ///< This can be read without the lock.
    std::size_t last_turns = 0;         ///< The number of turns left while the pool stops.
  };

  struct alignas(64) worker {
    worker_pool* pool = nullptr;
    std::thread thread;
    parking_spot spot;

    // These members are written under the lock.
    pid_t id = 0;
    std::optional<lane> active_lane;  ///< This is empty between turns.
    std::atomic<bool> is_blocked{false};
    bool is_dismissed = false;

    // The worker's thread and the monitor share these members.
    std::array<std::atomic<job>, 2> handed_over{};  ///< The index is the lane.
    std::atomic<std::uint64_t> turns{1};            ///< This is incremented after each turn.
    std::atomic<job> current{nullptr};
    std::atomic<bool> is_inspected{false};  ///< The monitor is using `current`.

    // Only the worker's thread uses these members.
    bool has_pushed = false;           ///< This turn has scheduled a job.
    std::optional<instant> pushed_at;  ///< The time of that push, unless the turn was known to finish soon.

    // Only the monitor uses these members.
    std::uint64_t seen_turn = 0;
    bool is_in_long_turn = false;  ///< The last two checks found the same turn.
    instant inspect_at{};
    /// The thread's CPU time when this turn first delayed other jobs.
    std::optional<duration> cpu_time_before;
  };

  // worker_pool.cpp
  [[nodiscard]] pool_lock lock();
  void add_worker();
  void work(worker& self);
  [[nodiscard]] job await_job(worker& self, pool_lock guard);
  [[nodiscard]] job run_turns(worker& self, job first);
  [[nodiscard]] bool may_hand_over(const worker& self, lane to, bool turn_ends) const;
  void enqueue(job task, lane to);
  void enqueue_handed_over(worker& runner);
  void enqueue_deferred();
  [[nodiscard]] job take_first(lane from);
  [[nodiscard]] std::optional<lane> next_lane() const;
  [[nodiscard]] bool is_starved(lane lane_id) const;
  void dispatch(pool_lock guard, bool needs_check);

  // worker_pool_monitor.cpp
  void monitor();
  [[nodiscard]] std::vector<worker*> find_long_turns(instant now);
  [[nodiscard]] bool note_if_blocked(worker& runner);
  void inspect_turn(worker& runner, instant now);
  [[nodiscard]] bool add_spare(lane to, instant now);
  void dismiss_spares(instant now);
  [[nodiscard]] bool schedule_next_check(bool has_replaced);

  static inline constinit thread_local worker* this_worker = nullptr;
  static inline constinit thread_local gathering* this_gathering = nullptr;

  client& client_;
  const worker_pool_options options_;
  turn_history history_;
  alarm_timer alarm_;
  std::atomic<bool> check_pending_{false};  ///< The monitor will check soon. It is written under the lock.
  std::atomic<bool> stopping_{false};       ///< This is written under the lock.

  alignas(64) std::mutex mutex_;
  std::array<lane_state, 2> lanes_;
  std::vector<job> deferred_;
  std::vector<worker*> idle_;  ///< The most recently idle worker is woken first, because its caches are warm.
  worker* waking_ = nullptr;   ///< This worker has been woken, but has not taken the lock yet.
  std::uint64_t replaced_ = 0;
  std::uint64_t wakeups_ = 0;

  // The monitor owns these members while it runs.
  std::list<worker> workers_;
  instant dismiss_at_{};
  std::thread monitor_;
};

}  // namespace bulwark
