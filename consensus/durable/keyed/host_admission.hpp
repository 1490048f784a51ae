// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>

#include "bulwark/actors/core/admission_control.hpp"

namespace bulwark::consensus::keys {

/// Decides whether a key host takes a new request. It watches the two queues that all of the host's keys
/// share: its mailbox, and the requests that wait for a load or a save. A slow handler delays only its own
/// key, and so does not count here.
class host_admission {
 public:
  /// `delay` is how long the request has at least waited in the mailbox.
  [[nodiscard]] bool admits_from_mailbox(duration delay, duration queue_time, instant now) {
    if (delay == duration::zero()) late_requests_ = 0;
    if (delay == duration::zero() || queue_time == duration::zero()) return true;
    // After a pause of the process, a few requests are late although there is no backlog.
    if (++late_requests_ < admission_control::burst_length_min) return true;
    const bool is_overloaded = late_since_ && now - *late_since_ > burst_time;
    return delay <= (is_overloaded ? queue_time / 2 : 5 * queue_time);
  }

  /// Takes the time for which one of the host's periodic ticks has waited in the mailbox.
  void on_tick(duration delay, instant now) {
    if (delay <= quick_delay_max) {
      late_since_.reset();
    } else if (!late_since_) {
      late_since_ = now - delay;
    }
  }

  admission_control storage;

 private:
  static constexpr duration quick_delay_max = std::chrono::milliseconds{100};
  static constexpr duration burst_time = std::chrono::seconds{2};

  std::size_t late_requests_ = 0;
  std::optional<instant> late_since_;
};

}  // namespace bulwark::consensus::keys
