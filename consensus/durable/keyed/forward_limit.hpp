// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <cstddef>
#include <limits>
#include <optional>
#include <utility>

#include "bulwark/actors/core/admission_control.hpp"

namespace bulwark::consensus::keys {

/// Limits the requests that a key host has forwarded to one other host.
///
/// On their way there and back, they pass queues that neither host can see. Their own times include the
/// handlers', so an empty probe measures those queues. A refusal by the other host lowers the limit, too,
/// because it has cost both hosts and the network almost as much as an answer.
class forward_limit {
 public:
  [[nodiscard]] bool admits(duration queue_time, instant now) {
    if (queue_time == duration::zero() || in_flight_ < limit_min) return true;
    const bool is_blocked =
        probe_ && now - probe_->sent_at > burst_factor * allowed_time(in_flight_, queue_time);
    if (in_flight_ < limit_ && !is_blocked) return true;
    pressed_at_ = now;
    return false;
  }

  /// Returns true if the caller must send a probe, and then call on_probe_returned(). The caller asks for
  /// each request, even for one that it refuses: only a probe can show that the requests in flight are merely
  /// slow.
  [[nodiscard]] bool begin_probe(instant now) {
    if (!probe_ && now - pressed_at_ > calm_time) {
      limit_ = unlimited;
      slow_since_.reset();
    }
    if (in_flight_ < limit_min || probe_ || now < next_probe_) return false;
    probe_ = {now, in_flight_};
    return true;
  }

  void on_sent() { ++in_flight_; }

  void on_answer(bool is_refusal, instant now) {
    --in_flight_;
    if (!is_refusal) return;
    limit_ = std::max(limit_min, std::min(limit_ - 1, in_flight_));
    pressed_at_ = now;
  }

  void on_probe_returned(duration queue_time, instant now) {
    const auto [sent_at, in_flight] = *std::exchange(probe_, std::nullopt);
    next_probe_ = sent_at + probe_period;
    const auto allowed = allowed_time(in_flight, queue_time);
    if (now - sent_at <= allowed) {
      slow_since_.reset();
      limit_ = std::min(limit_ + limit_ / 8, unlimited);
      return;
    }
    if (!slow_since_) slow_since_ = sent_at;
    if (now - *slow_since_ > burst_time || limit_ < unlimited)
      limit_ = std::max(limit_min, static_cast<std::size_t>(in_flight * allowed / (now - sent_at)));
    pressed_at_ = now;
  }

 private:
  static constexpr std::size_t limit_min = admission_control::overloaded_length_min;
  static constexpr std::size_t unlimited = std::numeric_limits<std::size_t>::max() / 2;
  static constexpr int burst_factor = 5;
  static constexpr duration probe_period = std::chrono::milliseconds{50};
  static constexpr duration burst_time = std::chrono::seconds{2}, calm_time = std::chrono::seconds{1};

  struct open_probe {
    instant sent_at;
    std::size_t in_flight;
  };

  /// This follows the rule of admission_control for short queues.
  static duration allowed_time(std::size_t in_flight, duration queue_time) {
    return in_flight < admission_control::burst_length_min ? 2 * queue_time : queue_time / 4;
  }

  std::size_t in_flight_ = 0;
  std::size_t limit_ = unlimited;
  std::optional<open_probe> probe_;
  std::optional<instant> slow_since_;
  instant next_probe_{};
  instant pressed_at_{};
};

}  // namespace bulwark::consensus::keys
