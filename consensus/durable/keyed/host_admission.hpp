// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <utility>

#include "bulwark/actors/core/admission_control.hpp"
#include "bulwark/actors/service_actor.hpp"

namespace bulwark::consensus::keys {

/// Decides whether a key host takes a new request. It watches the two queues that all of the host's keys
/// share: its mailbox, and the requests that wait for a load or a save. A slow handler delays only its own
/// key, and so does not count here.
class host_admission {
 public:
  static constexpr std::size_t requests_always_admitted = 8;

  explicit host_admission(unsigned saves_per_request) : storage_{2 * saves_per_request} {}

  /// The host calls this for each request, and on its ticks.
  void observe_mailbox(const mailbox_gauge& mailbox, instant now) {
    const auto handled = mailbox.handled();
    // The message in hand does not wait.
    mailbox_length_ = static_cast<std::size_t>(std::max<std::int64_t>(mailbox.depth() - 1, 0));
    mailbox_.on_served(handled - std::exchange(handled_, handled), mailbox_length_, now);
  }

  /// The answers from other hosts and from the log have to pass the same mailbox as the requests.
  [[nodiscard]] bool admits_from_mailbox(duration queue_time, instant now) {
    return mailbox_.admits(mailbox_length_, queue_time, now);
  }

  [[nodiscard]] bool is_mailbox_slower_than(duration limit, instant now) {
    return !mailbox_.admits_within(mailbox_length_, limit, now);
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
  static constexpr std::size_t bytes_per_weight = 1024;

  admission_control mailbox_{2};
  std::size_t mailbox_length_ = 0;
  std::uint64_t handled_ = 0;
  admission_control storage_;
  /// The size of a save is known only after its handler has run, so each request counts as much as recent
  /// ones.
  std::size_t weight_ = 1;
};

}  // namespace bulwark::consensus::keys
