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
  explicit host_admission(unsigned saves_per_request) : storage_{2 * saves_per_request} {}

  /// `delay` is how long the request has at least waited in the mailbox.
  [[nodiscard]] bool admits_from_mailbox(duration delay, duration queue_time, instant now) {
    if (delay == duration::zero()) late_requests_ = 0;
    if (delay == duration::zero() || queue_time == duration::zero()) return true;
    // After a pause of the process, a few requests are late although there is no backlog.
    if (++late_requests_ < admission_control::burst_length_min) return true;
    const bool is_overloaded = late_since_ && now - *late_since_ > burst_time;
    return delay <= (is_overloaded ? queue_time / 8 : queue_time);
  }

  /// Takes the time for which one of the host's periodic ticks has waited in the mailbox.
  void on_tick(duration delay, instant now) {
    if (delay <= quick_delay_max) {
      late_since_.reset();
    } else if (!late_since_) {
      late_since_ = now - delay;
    }
  }

  /// `waiting` requests wait for a load or a save.
  [[nodiscard]] bool admits_to_storage(std::size_t waiting, duration queue_time, instant now) {
    return storage_.admits(waiting < requests_always_admitted ? waiting : waiting * weight_, queue_time, now);
  }

  void on_saves_sent(std::size_t count, std::size_t size) {
    if (count > 0) weight_ = 1 + (weight_ - 1 + size / count / bytes_per_weight) / 2;
  }

  /// An exchange has served some requests, and would have taken `base_time` without any queue.
  void on_exchange(std::size_t served, std::size_t waiting, duration base_time, instant now) {
    storage_.set_service_time(base_time);
    storage_.on_served(served * weight_, waiting * weight_, now);
  }

 private:
  static constexpr std::size_t requests_always_admitted = 8, bytes_per_weight = 1024;
  static constexpr duration quick_delay_max = std::chrono::milliseconds{25};
  static constexpr duration burst_time = std::chrono::seconds{2};

  admission_control storage_;
  /// The size of a save is known only after its handler has run, so each request counts as much as recent
  /// ones.
  std::size_t weight_ = 1;
  std::size_t late_requests_ = 0;
  std::optional<instant> late_since_;
};

}  // namespace bulwark::consensus::keys
