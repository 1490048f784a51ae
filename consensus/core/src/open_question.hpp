// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "delivery_probes.hpp"

namespace bulwark::consensus {

/// A request for a piece of the log or of a snapshot, whose answer may take long to arrive.
class open_question {
 public:
  open_question(std::size_t peer, delivery_probes& probes, instant now)
      : peer_{peer}, mark_{probes.take_mark()}, asked_at_{now} {}

  /// Returns whether no answer will come. It probes for that after an interval, and says so after two at the
  /// earliest, which bounds the rate of questions that stay unanswered.
  [[nodiscard]] bool is_lost(delivery_probes& probes, duration interval, instant now) const {
    // A peer whose disk hangs during a read answers neither the question nor a probe.
    constexpr duration answer_time_max = std::chrono::seconds{30};
    const auto waited = now - asked_at_;
    if (waited < interval) return false;
    return (probes.check(peer_, mark_, now) && waited >= 2 * interval) || waited >= answer_time_max;
  }

 private:
  std::size_t peer_;
  delivery_probes::mark mark_;
  instant asked_at_;
};

}  // namespace bulwark::consensus
