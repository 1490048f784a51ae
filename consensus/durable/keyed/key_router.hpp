// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <bitset>
#include <list>
#include <set>

#include "forward_limit.hpp"
#include "forwarded_calls.hpp"
#include "host_admission.hpp"
#include "key_activations.hpp"
#include "key_relays.hpp"
#include "partition_hosts.hpp"
#include "received_calls.hpp"
#include "reroute_pace.hpp"

namespace bulwark::consensus::keys {

/// Takes each request of a host to the host that has its key, which may be this one. It owns the requests
/// that are on their way, and those that wait for a newer view of the shards' owners.
class key_router {
 public:
  /// `flush_soon` makes the host check whether it needs an exchange.
  key_router(service_actor& host, std::uint32_t node, const host_scope& scope, key_activations& activations,
             host_admission& admission, host_finder host_on, std::function<void()> flush_soon);

  /// Returns false if this is no message for a key.
  bool takes(const caf::mailbox_element& element);
  /// Handles a request for which one of two hosts has an outdated view of the key's owner. The host that
  /// received the request first retries it.
  void wait_for_view(pending_ptr pending);

  [[nodiscard]] bool is_view_due() const { return is_view_due_; }
  void on_exchange_sent();
  void on_view(bool has_new_grants);

  [[nodiscard]] bool has_batches() const { return forwarded_.needs_flush() || received_.needs_flush(); }
  void send_batches();
  /// Expires requests, and reroutes those that would wait for a view in vain.
  void tick();
  /// The table of a new service does not answer before the other nodes have that service, too.
  void refuse_unsupported_requests();
  /// Fails all requests. This must be the last call.
  void abandon();

 private:
  [[nodiscard]] instant now() const { return host_.clock().now(); }
  void accept_request(pending_ptr pending);
  [[nodiscard]] bool is_overloaded(std::uint32_t partition) const;
  [[nodiscard]] caf::error shed() const;
  void route(pending_ptr pending);
  void route_to_partition(pending_ptr pending, std::uint32_t shard);
  void forward(pending_ptr pending, std::uint32_t node);
  /// Returns the root's host on another node, or null if the link to that node does not work.
  [[nodiscard]] caf::actor reachable_host(std::uint32_t node) const;
  /// Returns the node through which to send the request, or 0. Without a direct link, it searches for one.
  [[nodiscard]] std::uint32_t choose_relay(const pending_request& pending, key_relays::destination target,
                                           bool is_reachable);
  void send_call(pending_ptr pending, std::uint32_t node, const caf::actor& host, bool is_relayed = false);
  void on_returned(pending_ptr pending, caf::expected<key_answer> reply);
  /// Returns whether the request went to a silent node, whose partition has another leader by now.
  [[nodiscard]] bool is_lost(const pending_request& pending) const;
  void reroute_parked();
  [[nodiscard]] bool admits_from_mailbox(instant arrival);

  service_actor& host_;
  const std::uint32_t node_;
  const host_scope& scope_;
  key_activations& activations_;
  const keyed_options& options_ = activations_.kind().options;
  host_admission& admission_;
  const host_finder host_on_;
  const std::function<void()> flush_soon_;

  /// Each pending request holds a copy of its partition's pointer, so use_count() counts them.
  std::vector<std::shared_ptr<const void>> waiting_;
  received_calls received_{host_};
  forwarded_calls forwarded_{host_, node_, options_.patience + options_.turn_limit + holder_lease,
                             std::bind_front(&key_router::on_returned, this)};
  key_relays relays_;
  std::map<key_relays::destination, forward_limit> forward_limits_;

  std::list<pending_ptr> parked_;  ///< These requests wait for the next view.
  /// Requests for these are parked. Later ones are parked behind them, to keep their order.
  std::set<std::uint32_t> unreachable_nodes_;
  std::bitset<partitions::root_index> unreachable_partitions_;
  reroute_pace pace_;
  bool is_pausing_ = false;
  bool is_view_due_ = false;
  bool reroutes_ = false;  ///< The reply to the current exchange reroutes the parked requests.
};

}  // namespace bulwark::consensus::keys
