// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <list>
#include <set>

#include "bulwark/consensus/node_health.hpp"
#include "forward_limit.hpp"
#include "host_admission.hpp"
#include "key_activations.hpp"
#include "key_relays.hpp"
#include "lease/lease_holder.hpp"
#include "lease_watchdog.hpp"
#include "partition_hosts.hpp"
#include "served_shards.hpp"

namespace bulwark::consensus::keys {

/// Holds a node's lease on shards of one key table, and runs their keys.
///
/// The host of the root's table takes all messages of its node, and routes each to its key. The host of a
/// partition's table gets only forwarded messages. It wants all shards while its node leads the partition,
/// and otherwise hands them over and becomes idle.
class key_host final : public lease_holder {
 public:
  key_host(caf::actor_config& config, node_context node, keyed_kind kind, host_finder host_on,
           host_scope scope);

  const char* name() const override { return "bulwark.key_host"; }
  caf::behavior make_behavior() override;
  void on_exit() override;

  [[nodiscard]] shard_set served_shards();

 private:
  [[nodiscard]] bool owns(std::uint32_t shard) const { return grants_[shard].host == identity_.id; }
  [[nodiscard]] bool owns_any_shard() const {
    return std::ranges::count(grants_, identity_.id, &grant::host) > 0;
  }
  [[nodiscard]] std::uint32_t partition_count() const {
    return scope_.hosts ? scope_.hosts->directory().count() : 0;
  }
  /// Returns whether this is the host of a partition that its node does not lead.
  [[nodiscard]] bool is_deposed() const {
    return scope_.partition && !scope_.hosts->directory().leads(*scope_.partition);
  }

  // key_routing.cpp
  bool takes(caf::mailbox_element& element) override;
  void accept_request(pending_request pending);
  [[nodiscard]] bool is_overloaded(std::uint32_t partition) const;
  [[nodiscard]] bool is_new_work(const pending_request& pending) const;
  [[nodiscard]] caf::error shed() const;
  void route(pending_request pending);
  void route_to_partition(pending_request pending, std::uint32_t shard);
  void forward(pending_request pending, std::uint32_t node);
  /// Returns the root's host on another node, or null if the link to that node does not work.
  [[nodiscard]] caf::actor reachable_host(std::uint32_t node) const;
  /// Returns the node through which to send the request, or 0. Without a direct link, it searches for one.
  [[nodiscard]] std::uint32_t choose_relay(const pending_request& pending, key_relays::destination target,
                                           bool is_reachable);
  void send_call(pending_request pending, std::uint32_t node, const caf::actor& host,
                 bool is_relayed = false);
  void wait_for_view(pending_request pending);
  void reroute_parked();
  void refuse_unsupported_requests();

  // key_host.cpp
  void on_tick() override;
  void follow_partitions();
  void postpone_watchdog(instant until);
  void on_stop() override;
  void flush() override;
  /// Returns whether the host has to start again under a new identity, and releases its shards for that.
  [[nodiscard]] bool prepares_rejoin();
  void rejoin();
  void set_reminder_timers(const keys::exchange& outgoing);
  void apply_view(view& reply, const std::vector<std::uint32_t>& given_up);
  void resume_new_shards(std::uint64_t unfinished_shards);
  void resume_keys(const key_listing::list_keys& query);

  std::array<std::uint64_t, shard_count> resumed_tokens_{};
  /// Requests for these nodes are parked. Later ones are parked behind them, to keep their order.
  std::set<std::uint32_t> unreachable_nodes_;
  const instant started_at_ = clock().now();
  const keyed_options options_;
  host_finder host_on_;
  const permit_ptr permit_ = std::make_shared<run_permit>(0);
  std::shared_ptr<lease_watchdog> watchdog_;  ///< The watchdog may be null.
  instant watchdog_deadline_{};
  std::optional<key_activations> activations_;
  std::vector<grant> grants_ = std::vector<grant>(shard_count);
  std::uint64_t version_ = 0;
  /// Each pending request holds a copy of its partition's pointer, so use_count() counts them.
  std::vector<std::shared_ptr<const void>> waiting_;
  std::list<pending_request> parked_;  ///< These requests wait for the next view.
  std::list<pending_request> forwarded_;
  std::set<std::int64_t> reminder_timers_ms_;
  bool is_exchange_due_ = false;
  bool wants_view_ = false;
  bool is_view_due_ = false;
  bool reroutes_ = false;  ///< The reply to the current exchange reroutes the parked requests.
  std::ptrdiff_t rerouted_ = 0;
  duration slowest_return_{};  ///< This covers the requests that keep coming back, since the last pause.
  bool drains_ = false;        ///< The last exchange announced that this host is draining.
  std::optional<instant> drained_at_;
  const node_health& health_ = node_health::of(node_context_.node);
  bool has_yielded_ = false;  ///< The table lists this host as draining, because of a probation.
  host_admission admission_;
  key_relays relays_;
  std::map<key_relays::destination, forward_limit> forward_limits_;
  instant parked_since_{};  ///< Requests have been waiting for a view since this time.
  instant last_parked_at_{};

  const host_scope scope_;
  /// Requests for these partitions are parked, as those for unreachable_nodes_ are.
  std::bitset<partitions::partitions_max> unreachable_partitions_;
  bool is_migrating_ = false;
  bool has_migrated_ = false;  ///< The root's table is empty, so this host only routes.
};

[[nodiscard]] caf::actor spawn_key_host(caf::actor_system& system, node_context node, keyed_kind kind,
                                        host_finder host_on, host_scope scope);

}  // namespace bulwark::consensus::keys
