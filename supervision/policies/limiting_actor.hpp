// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>

#include "bulwark/actors/later.hpp"
#include "bulwark/actors/system_actor.hpp"
#include "policy_messages.hpp"

namespace bulwark::policy_actors {

/// A node renews its permits this often, and loses them if the cluster's limiter hears nothing for a lease.
inline constexpr duration renewal_period = std::chrono::milliseconds{500};
inline constexpr duration permit_lease = std::chrono::seconds{5};
/// A limiter stores nothing. A new one waits this long for the nodes to tell it of their running calls.
inline constexpr duration learning_time = 3 * renewal_period;
/// A node waits this much longer for the cluster's limiter than a call may wait in its queue.
inline constexpr duration limiter_timeout = std::chrono::seconds{1};

/// Runs a call_limiter and its timer. As a system actor, it never waits for the application's handlers.
class limiting_actor : public system_actor {
 protected:
  limiting_actor(caf::actor_config& config, const policy_options& options, duration closed_for)
      : system_actor{config}, limiter_{options, clock().now() + closed_for} {}

  virtual void on_decision(const limiter_decision& decision) = 0;

  void request_turn(const acquire_permit& request) {
    limiter_.request(request.call, request.caller, duration{request.timeout_ns}, clock().now(), decisions_);
    act_on_decisions();
  }

  void release_turn(std::uint64_t call) {
    limiter_.release(call, clock().now(), decisions_);
    act_on_decisions();
  }

  void repeat(duration period, const std::function<void()>& action) {
    action();
    bulwark::detail::wait_then(this, period, [this, period, action] { repeat(period, action); });
  }

  call_limiter limiter_;

 private:
  /// A decision may release a turn, which leads to the next decision. A long queue must not become a deep
  /// stack.
  void act_on_decisions() {
    if (std::exchange(is_acting_, true)) return;
    while (!decisions_.empty())
      for (const auto& decision : std::exchange(decisions_, {})) on_decision(decision);
    is_acting_ = false;
    const auto next = limiter_.next_wakeup();
    if (!next || *next >= wakeup_) return;
    wakeup_ = *next;
    bulwark::detail::wait_then(this, *next - clock().now(), [this, due = *next] {
      if (due != wakeup_) return;
      wakeup_ = instant::max();
      limiter_.tick(clock().now(), decisions_);
      act_on_decisions();
    });
  }

  call_limiter::decisions decisions_;
  bool is_acting_ = false;
  instant wakeup_ = instant::max();
};

}  // namespace bulwark::policy_actors
