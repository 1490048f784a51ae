// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/consensus/core/job_messages.hpp"

namespace bulwark::consensus::jobs {

/// Asks a runner for an attempt that is in no job table. Its sender must notice by itself if the node dies.
struct direct_attempt {
  job work;  ///< Its token must differ from those of the table.
  std::function<void()>
      on_failure;  ///< This is called if no worker is free in time, or if the attempt fails.
};

/// Owns the direct attempts that wait for the workers of one pool.
///
/// Invariant: While the table may have jobs for the pool, no direct attempt takes a worker, so none starves.
class direct_attempts {
 public:
  /// Returns false if too many are waiting.
  [[nodiscard]] bool add(const direct_attempt& attempt, std::uint32_t workers, instant now) {
    if (waiting_.size() >= waiting_per_worker_max * workers) return false;
    waiting_.emplace_back(now, attempt);
    return true;
  }
  [[nodiscard]] std::optional<direct_attempt> take_next() {
    return has_backlog ? std::nullopt : take_overdue(instant::max());
  }
  /// Another node may have a free worker for such an attempt.
  [[nodiscard]] std::optional<direct_attempt> take_overdue(instant now) {
    if (waiting_.empty() || waiting_.front().first + (now < quick_until_ ? long_wait : short_wait) > now)
      return std::nullopt;
    auto attempt = std::move(waiting_.front().second);
    waiting_.pop_front();
    return attempt;
  }

  /// While runs are quick, they queue for processor time, of which a job would take twice as much.
  void on_run_ended(duration length, instant now) {
    if (length < short_wait) quick_until_ = now + short_wait;
  }

  bool has_backlog = false;

 private:
  static constexpr std::size_t waiting_per_worker_max = 64;
  static constexpr duration short_wait = std::chrono::milliseconds{100}, long_wait = std::chrono::seconds{1};

  std::deque<std::pair<instant, direct_attempt>> waiting_;  ///< Each has the time of its arrival.
  instant quick_until_{};
};

}  // namespace bulwark::consensus::jobs
