// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "bulwark/actors/core/time.hpp"

namespace bulwark::kv {

/// Makes the publishers of one node wait for the subscriptions that reached the node before them. A
/// subscription needs a round trip to the leader, during which a message could otherwise overtake it. The
/// class is neither replicated nor thread-safe.
class subscription_gate {
 public:
  /// Tickets are issued in ascending order.
  enum class ticket : std::uint64_t { none = 0 };

  /// Announces a subscription. Later publishers wait until its ticket is closed or expires.
  [[nodiscard]] ticket open();
  void close(ticket subscription) { open_.erase(subscription); }
  /// Closes the tickets that have been open for about half a second. Call it several times a second.
  void expire(instant now);
  [[nodiscard]] bool has_open_tickets() const { return !open_.empty(); }
  [[nodiscard]] ticket latest() const { return ticket{issued_}; }

  /// Returns whether a ticket up to `awaited` is open. If so, take_released() later returns the client.
  [[nodiscard]] bool holds(std::uint64_t client, ticket awaited);
  /// Returns the clients whose wait has ended since the last call.
  [[nodiscard]] std::vector<std::uint64_t> take_released();

 private:
  [[nodiscard]] bool is_pending(ticket awaited) const {
    return !open_.empty() && open_.begin()->first <= awaited;
  }

  std::map<ticket, std::optional<instant>> open_;  ///< The value is the time at which expire() first saw it.
  std::set<std::pair<ticket, std::uint64_t>> waiting_;
  std::uint64_t issued_ = 0;
};

}  // namespace bulwark::kv
