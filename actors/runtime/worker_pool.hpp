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
  std::size_t width = 2;                           ///< turns that run side by side, in each lane
  std::size_t spares_max = 256;                    ///< threads in the place of blocked ones, in each lane
  duration spares_kept = std::chrono::seconds{2};  ///< unused; they end within twice that
};

/// The threads that run actors. Knows nothing of CAF, so that the thread sanitizer can check it.
///
/// Jobs wait in two lanes, first come, first served. Each lane has a thread_budget of its own, and there are
/// always threads enough for both; any thread serves either. The first job that a turn sets in motion is
/// *handed over*: the same thread runs it next, and nobody is woken. A monitor thread takes it away if the
/// turn does not end, and replaces threads that are blocked. It sleeps while no turn runs.
///
/// Invariants: (1) if a job waits that may begin, a thread is on its way; one at a time, which calls the next
///             (2) if a job is handed over, or waits for a thread that could be added, the monitor looks soon
///             Both hold for the jobs of a gathering once that has ended.
/// Owner:      thread-safe
class worker_pool {
 public:
  using job = void*;
  enum lane : std::uint8_t { system_lane, user_lane };

  /// What jobs are. Called under no lock.
  class client {
   public:
    /// One turn. True: it wants another.
    virtual bool run(job what) = 0;
    /// After the turn that wanted no other.
    virtual void release(job what) = 0;
    /// From the monitor, now and then during a long turn; the job is not released meanwhile.
    virtual void takes_long(job what) = 0;
    /// From the monitor: jobs wait, and no thread can be added.
    virtual void lacks_threads(const std::string& why) = 0;
    /// Stands around the life of each thread.
    virtual void host_thread(const char* name, const std::function<void()>& life) = 0;

   protected:
    ~client() = default;
  };

  /// While it lives, no thread is called for the jobs that its thread brings, which must not wait meanwhile.
  /// One that is called for the first would be asleep again before the second comes.
  class gathering {
   public:
    gathering() { this_gathering = this; }
    ~gathering();
    gathering(const gathering&) = delete;
    gathering& operator=(const gathering&) = delete;

   private:
    friend worker_pool;
    worker_pool* pool_ = nullptr;  ///< that got the jobs
  };

  worker_pool(client& jobs, const worker_pool_options& options);
  ~worker_pool() { stop(); }
  worker_pool(const worker_pool&) = delete;
  worker_pool& operator=(const worker_pool&) = delete;

  /// Jobs may come before. Throws std::system_error if the first threads cannot be had.
  void start();

  /// `turn_ends`: the caller knows that its own turn, if it is in one, is over within microseconds.
  void push(job what, lane to, bool turn_ends = false);
  /// The turn of the calling thread, if it is in one, may take long: others run what it has handed over.
  static void expect_long_turn();

  /// Gives one turn to each job that waits now, and waits for all turns to end.
  void stop();
  /// After stop(): a job that did not get its turn; null if there is none.
  [[nodiscard]] job take_leftover();

  [[nodiscard]] scheduler_stats stats();

 private:
  using held_lock = std::unique_lock<std::mutex>;
  static constexpr std::array all_lanes{system_lane, user_lane};  ///< in the order in which they are served
  static constexpr std::chrono::milliseconds look_interval{1};

  struct lane_state {
    thread_budget budget;
    std::deque<job> jobs{};
    std::atomic<bool> has_jobs{false};  ///< for those without the lock
    std::size_t last_turns = 0;         ///< while the pool stops
  };

  struct alignas(64) worker {
    worker_pool* pool = nullptr;
    std::thread thread;
    parking_spot spot;

    // Written under the lock:
    pid_t id = 0;
    std::optional<lane> serves;  ///< none: it is in no turn
    std::atomic<bool> is_blocked{false};
    bool is_dismissed = false;

    // Between its thread and the monitor:
    std::array<std::atomic<job>, 2> handed_over{};  ///< by lane
    std::atomic<std::uint64_t> turns{1};            ///< grows when one ends
    std::atomic<job> current{nullptr};
    std::atomic<bool> is_visited{false};  ///< the monitor uses `current`

    // Of its thread:
    bool has_pushed = false;           ///< this turn has set a job in motion
    std::optional<instant> pushed_at;  ///< when, unless it was known to end soon

    // Of the monitor:
    std::uint64_t seen_turn = 0;
    bool is_in_long_turn = false;  ///< the last two looks found the same one
    instant visit_at{};
    std::optional<duration> computed_before;  ///< its processor time when this turn first held others up
  };

  // worker_pool.cpp
  [[nodiscard]] held_lock lock();
  void add_worker();
  void work(worker& self);
  [[nodiscard]] job await_job(worker& self, held_lock held);
  [[nodiscard]] job run_turns(worker& self, job first);
  [[nodiscard]] bool may_hand_over(const worker& self, lane to, bool turn_ends) const;
  void line_up(job what, lane to);
  void line_up_handed_over(worker& of);
  [[nodiscard]] job take_first(lane from);
  [[nodiscard]] std::optional<lane> next_lane() const;
  [[nodiscard]] bool is_held_up(lane which) const;
  void dispatch(held_lock held, bool needs_look);

  // worker_pool_monitor.cpp
  void monitor();
  [[nodiscard]] std::vector<worker*> find_long_turns(instant now);
  [[nodiscard]] bool note_if_blocked(worker& one);
  void visit(worker& one, instant now);
  [[nodiscard]] bool add_spare(lane to, instant now);
  void dismiss_spares(instant now);
  [[nodiscard]] bool plan_next_look(bool has_replaced);

  static inline constinit thread_local worker* this_worker = nullptr;
  static inline constinit thread_local gathering* this_gathering = nullptr;

  client& client_;
  const worker_pool_options options_;
  turn_history history_;
  alarm_timer alarm_;
  std::atomic<bool> looks_soon_{false};  ///< the monitor does; written under the lock
  std::atomic<bool> stops_{false};       ///< written under the lock

  alignas(64) std::mutex mutex_;
  std::array<lane_state, 2> lanes_;
  std::vector<worker*> idle_;  ///< the last to come is called first: its caches are warm
  worker* called_ = nullptr;   ///< is on its way
  std::uint64_t replaced_ = 0;
  std::uint64_t wakeups_ = 0;

  // Of the monitor, while that runs:
  std::list<worker> workers_;
  instant dismiss_at_{};
  std::thread monitor_;
};

}  // namespace bulwark
