// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <optional>

#include "bulwark/actors/core/send_window.hpp"
#include "bulwark/consensus/core/replica_options.hpp"
#include "delivery_probes.hpp"

namespace bulwark::consensus {

/// Decides which slots a leader sends to one peer, and when.
///
/// Slots go out in order, as far as the peer's window allows. A slot that is chosen before its turn is left
/// out, and the peer fetches it at its own pace. A slot is sent again only when a probe shows that it is
/// lost. If the peer keeps losing everything, for example because its disk is full, the pauses grow.
class peer_stream {
 public:
  explicit peer_stream(const replica_options& options);

  /// Returns the slot to consider next, if the peer may get another one. `chosen` is the leader's watermark.
  [[nodiscard]] std::optional<slot> next_slot(slot chosen, instant now) const;
  /// Goes past a slot that the peer has accepted already.
  void skip(slot at) { next_ = next(at); }
  void on_sent(slot at, std::size_t size, delivery_probes::mark mark, instant now);
  void on_accepted(slot first, slot last, instant now);

  /// Returns the mark of the oldest slot if its acknowledgement is overdue.
  [[nodiscard]] std::optional<delivery_probes::mark> overdue(instant now) const;
  /// Treats the slots as lost whose marks `has_returned`, so that they are sent again.
  template <class HasReturned>
  void drop_lost(const HasReturned& has_returned, instant now) {
    if (sent_.empty() || !has_returned(sent_.front().mark)) return;
    pause(now);
    for (; !sent_.empty() && has_returned(sent_.front().mark); sent_.pop_front()) {
      in_flight_ -= sent_.front().bytes;
      next_ = std::min(next_, sent_.front().at);
    }
  }
  [[nodiscard]] bool is_in_flight(slot at) const {
    return at <= highest_sent_ && std::ranges::count(sent_, at, &sent_slot::at) > 0;
  }

 private:
  struct sent_slot {
    slot at;
    std::size_t bytes;
    std::size_t in_flight;  ///< This includes `bytes`.
    delivery_probes::mark mark;
    instant sent_at;
  };

  void pause(instant now);

  duration interval_;
  std::size_t slots_max_;
  send_window window_;
  std::deque<sent_slot> sent_;  ///< These slots are neither acknowledged nor lost. The oldest comes first.
  std::size_t in_flight_ = 0;
  slot next_{};
  slot highest_sent_{};
  unsigned losses_in_a_row_ = 0;
  instant paused_until_{};
};

}  // namespace bulwark::consensus
