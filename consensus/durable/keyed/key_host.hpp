// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <set>

#include "bulwark/consensus/node_health.hpp"
#include "core/keys/group_commit.hpp"
#include "core/keys/takeover_watch.hpp"
#include "host_admission.hpp"
#include "key_activations.hpp"
#include "key_router.hpp"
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
  caf::invoke_message_result consume(caf::mailbox_element& element) override;

  [[nodiscard]] shard_set served_shards();

 private:
  [[nodiscard]] const host_shards& shards() const { return activations_->shards(); }
  /// Returns whether this is the host of a partition that its node does not lead.
  [[nodiscard]] bool is_deposed() const {
    return scope_.partition && !scope_.hosts->directory().leads(*scope_.partition);
  }

  bool takes(caf::mailbox_element& element) override;
  void on_tick() override;
  /// The hosts of the partitions that a node leads share its limit.
  [[nodiscard]] std::size_t awake_max() const;
  void follow_partitions();
  void postpone_watchdog(instant until);
  void on_stop() override;
  void flush() override;
  /// Returns whether the next exchange should wait for more changes. If so, it sets a timer.
  [[nodiscard]] bool waits_for_more();
  /// Returns whether the host has to start again under a new identity, and releases its shards for that.
  [[nodiscard]] bool prepares_rejoin();
  void rejoin();
  void set_reminder_timer(std::int64_t due_ms);
  void apply_view(view& reply);
  void follow_suspects(const view& reply);
  /// Returns the hosts that allow an immediate takeover, and that seem to have failed.
  [[nodiscard]] std::vector<holder> hosts_to_preempt() const;

  const host_scope scope_;
  const instant started_at_ = clock().now();
  std::shared_ptr<lease_watchdog> watchdog_;  ///< The watchdog may be null.
  instant watchdog_deadline_{};
  host_admission admission_;
  // These two exist until the actor exits.
  std::optional<key_activations> activations_;
  std::optional<key_router> router_;

  std::set<std::int64_t> reminder_timers_ms_;
  takeover_watch takeovers_;
  group_commit gathering_;
  bool has_gathering_timer_ = false;
  bool are_batches_due_ = false;
  bool is_exchange_due_ = false;
  bool drains_ = false;  ///< The last exchange announced that this host is draining.
  std::optional<instant> drained_at_;
  const node_health& health_ = node_health::of(node_context_.node);
  bool has_yielded_ = false;  ///< The table lists this host as draining, because of a probation.
  bool is_migrating_ = false;
  bool has_migrated_ = false;  ///< The root's table is empty, so this host only routes.
};

[[nodiscard]] caf::actor spawn_key_host(caf::actor_system& system, node_context node, keyed_kind kind,
                                        host_finder host_on, host_scope scope);

}  // namespace bulwark::consensus::keys
