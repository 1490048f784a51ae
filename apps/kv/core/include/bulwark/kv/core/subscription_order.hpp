// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/kv/core/server_view.hpp"

namespace bulwark::kv {

/// Returns whether input from a client seems to start with a subscription, without parsing it.
[[nodiscard]] bool looks_like_subscription(std::string_view input);

/// Represents one connection at the subscription_gate of its node, as a subscriber and as a publisher. It is
/// not thread-safe.
class subscription_order {
 public:
  using ticket = subscription_gate::ticket;

  /// `server` must outlive it.
  subscription_order(server_view& server, std::uint64_t client) : server_{server}, client_{client} {}
  subscription_order(const subscription_order&) = delete;
  subscription_order& operator=(const subscription_order&) = delete;
  ~subscription_order() { end_subscribing(); }

  /// Counts input, and takes over the ticket that was opened when it arrived, if any.
  void received(std::size_t bytes, ticket opened);
  /// Opens a ticket unless the connection has one.
  void begin_subscribing();
  void end_subscribing();
  /// Returns whether the command may publish and must wait for a subscription. The connection is then woken
  /// later. `buffered` is the size of the input from that command on.
  [[nodiscard]] bool must_wait(const command_spec& spec, const store_settings& settings,
                               std::size_t buffered);

 private:
  server_view& server_;
  const std::uint64_t client_;
  ticket own_ = ticket::none;
  /// The first `covered_bytes_` of the input wait for no later ticket, so new subscriptions cannot starve
  /// them.
  ticket awaited_ = ticket::none;
  std::uint64_t covered_bytes_ = 0, received_bytes_ = 0;
};

}  // namespace bulwark::kv
