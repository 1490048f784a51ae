// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "bulwark/actors/core/rate_limiter.hpp"

namespace bulwark {

/// Nodes send these values to each other, so they may only be appended.
enum class call_rejection : std::uint8_t { none, rate_limit, concurrency_limit, circuit_open, no_limiter };

struct limiter_decision {
  std::uint64_t call = 0;
  call_rejection rejection = call_rejection::none;
  duration retry_after{};

  bool operator==(const limiter_decision&) const = default;
};

/// Applies the rate limit and then the concurrency limit of a policy, with one queue for both. Each call gets
/// one decision, unless it is released first. It is a pure state machine, and is not thread-safe.
class call_limiter {
 public:
  using decisions = std::vector<limiter_decision>;

  /// The concurrency limit lets no call start before `opens_at`.
  explicit call_limiter(const policy_options& options, instant opens_at = instant::min())
      : options_{options},
        opens_at_{options.concurrency.calls > 0 ? opens_at : instant::min()},
        arrivals_rate_{options.rate},
        starts_rate_{options.concurrency.calls > 0 ? options.rate : rate_limit_options{}} {}

  /// The call waits at most for `timeout`, and for what the options allow.
  void request(std::uint64_t call, std::uint64_t caller, duration timeout, instant now, decisions& out);
  /// Ends a running call, or withdraws a waiting one.
  void release(std::uint64_t call, instant now, decisions& out);
  /// Counts a call that an earlier limiter has let start.
  void adopt(std::uint64_t call) { running_.insert(call); }
  void tick(instant now, decisions& out);

  /// Returns when tick() has something to do.
  [[nodiscard]] std::optional<instant> next_wakeup() const;
  [[nodiscard]] std::size_t running() const { return running_.size(); }
  [[nodiscard]] std::size_t waiting() const { return waiting_.size(); }

 private:
  using queue_position = std::pair<instant, std::uint64_t>;  ///< The time of the token, and the arrival.
  struct waiting_call {
    queue_position position;
    instant deadline;
    std::uint64_t caller;
  };

  [[nodiscard]] bool has_room() const;
  void start_or_queue(std::uint64_t call, waiting_call entry, instant now, decisions& out);
  waiting_call stop_waiting(std::uint64_t call);
  void withdraw(std::uint64_t call);

  const policy_options options_;
  const instant opens_at_;
  rate_limiter arrivals_rate_;  ///< It keeps a caller above the rate out of the queue.
  rate_limiter starts_rate_;    ///< It keeps calls that have waited for room from starting all at once.
  std::set<std::uint64_t> running_;
  std::map<std::uint64_t, waiting_call> waiting_;
  std::map<queue_position, std::uint64_t> queue_;
  std::set<std::pair<instant, std::uint64_t>> deadlines_;
  std::uint64_t arrivals_ = 0;
};

}  // namespace bulwark
