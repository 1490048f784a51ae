// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bulwark/kv/core/commands.hpp"
#include "bulwark/kv/core/reply.hpp"
#include "bulwark/kv/core/subscription_kind.hpp"

namespace bulwark::kv {

struct client_record;

/// A message that was sent with PUBLISH or SPUBLISH.
struct published_message {
  std::uint64_t number = 0;  ///< Messages are numbered in log order, starting at 1.
  bool is_sharded = false;
  std::string channel{};
  std::string text{};
};

/// The messages that one log entry published.
using published_messages = std::shared_ptr<const std::vector<published_message>>;

/// Selects the published messages that one client receives. Each message that follows the subscription in the
/// log is delivered once and in order, even if the node lags or replays its log. It is not thread-safe.
class inbox {
 public:
  static constexpr std::size_t waiting_bytes_max = 16u << 20;
  static constexpr std::size_t pushed_bytes_max = 64u << 20;  ///< This limit applies to one call of take().

  /// Returns whether the inbox accepts messages.
  [[nodiscard]] bool is_open() const { return is_expecting_ || !since_.empty(); }

  /// Announces a pending subscription. Messages are queued until follow() is called.
  void expect() { is_expecting_ = true; }
  /// Updates the inbox after the client's subscriptions may have changed. New subscriptions start after
  /// message number `start_after`; without that number they receive nothing. If `changed` is not empty, only
  /// those names are checked.
  void follow(const client_record& client, std::optional<std::uint64_t> start_after,
              arguments_view changed = {});

  void add(published_messages messages);
  /// Writes a push for each message that is due. Returns false if a message was lost, which the client must
  /// be made aware of.
  [[nodiscard]] bool take(reply_builder& pushes);

 private:
  using kind = subscription_kind;

  /// Returns false if the pushes exceed pushed_bytes_max.
  [[nodiscard]] bool push(const published_message& message, reply_builder& pushes) const;

  std::map<std::pair<kind, std::string>, std::uint64_t> since_;
  std::uint64_t last_delivered_ = 0;
  std::vector<published_messages> waiting_;
  std::size_t waiting_bytes_ = 0;
  bool is_expecting_ = false;
};

}  // namespace bulwark::kv
