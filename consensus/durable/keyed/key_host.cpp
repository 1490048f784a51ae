// SPDX-License-Identifier: BSD-3-Clause
#include "key_host.hpp"

#include <algorithm>
#include <utility>

#include "bulwark/actors/actor_as.hpp"
#include "bulwark/actors/cluster_time.hpp"
#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/messages.hpp"

namespace bulwark::consensus::keys {

namespace {

/// After this time, all other hosts have learned that this host owns no shard.
constexpr duration propagation_time = 2 * holder_renewal;

/// A host that has not reached its table after this time tells its callers why that may be.
constexpr duration first_view_timeout = std::chrono::seconds{5};

/// A node that was cut off is killed no later than when its leases expire.
constexpr duration contact_grace = holder_lease - 2 * holder_renewal;

/// A table grants far fewer shards than this in a millisecond. Its tokens stay exact as JSON numbers.
constexpr std::uint64_t tokens_per_ms = 1000;

exchange follow_up_of(exchange command) {
  ++command.host.turn;
  command.saves = {};
  command.handled = {};
  command.dead_reminders = {};
  command.given_up = {};
  return command;
}

}  // namespace

key_host::key_host(caf::actor_config& config, node_context node, keyed_kind kind, host_finder host_on,
                   host_scope scope)
    : lease_holder{config, std::move(node)},
      options_{kind.options},
      host_on_{std::move(host_on)},
      admission_{kind.saves_per_request},
      scope_{std::move(scope)} {
  if (options_.kills_process && !has_virtual_time(home_system()))
    watchdog_ = std::make_shared<lease_watchdog>();
  activations_.emplace(
      *this, std::move(kind), permit_, watchdog_,
      [this](pending_request pending) { wait_for_view(std::move(pending)); }, node_context_);
}

caf::behavior key_host::make_behavior() {
  begin();
  return {[this](turn_report& report) {
            activations_->take(report);
            flush_soon();
          },
          [this](const host_task& task) {
            task.run();
            flush_soon();
          },
          [this](const key_ended& ended) {
            activations_->take(ended);
            flush_soon();
          }};
}

void key_host::on_exit() {
  permit_->end();
  activations_->abandon();
  activations_.reset();
  for (const auto& pending : std::exchange(parked_, {}))
    pending.refuse(caf::make_error(service_error::not_handled));
  for (const auto& pending : std::exchange(forwarded_, {}))
    pending.refuse(caf::make_error(caf::sec::request_receiver_down));
  host_on_ = nullptr;
  lease_holder::on_exit();
}

shard_set key_host::served_shards() {
  shard_set shards;
  if (!activations_ || !permit_->may_act(clock().now())) return shards;
  for (std::uint32_t shard = 0; shard < shard_count; ++shard)
    shards[shard] = owns(shard) && !activations_->is_vacating(shard);
  return shards;
}

void key_host::on_tick() {
  const auto now = clock().now();
  admission_.observe_mailbox(*this, now);
  if (partition_count() > 0) follow_partitions();
  if (watchdog_ && watchdog_->is_overdue(now))
    complain("keyed overdue",
             "this node's lease on its keys has expired while a handler is still running; the process will "
             "be killed unless the handler returns immediately (see keyed_options::kills_process)");
  activations_->tick();
  if (version_ == 0 && partition_count() == 0 && now >= started_at_ + first_view_timeout)
    refuse_unsupported_requests();
  parked_.remove_if([now](const pending_request& pending) {
    if (now > pending.start_by) pending.refuse(caf::make_error(service_error::expired));
    return now > pending.start_by;
  });
  if (drained_at_ && now >= *drained_at_) drain_hold_.reset();
}

void key_host::postpone_watchdog(instant until) {
  watchdog_deadline_ = std::max(watchdog_deadline_, until);
  if (watchdog_) watchdog_->extend(watchdog_deadline_);
}

void key_host::follow_partitions() {
  const auto& directory = scope_.hosts->directory();
  // The expiry of one table's lease must not kill a process that serves others.
  postpone_watchdog(directory.last_contact.load() + contact_grace);
  // Shards that must move are released sooner than at the next renewal.
  if ((is_migrating_ || is_deposed()) && owns_any_shard()) is_exchange_due_ = true;
  if (!scope_.partition) {
    if (const auto supervisor = caf::actor_cast<caf::actor>(scope_.supervisor))
      scope_.hosts->start_missing(supervisor, node_context_, activations_->kind());
    return;
  }
  activations_->share_limits_with(std::max(directory.count_led_by(directory.self()), 1U));
  const bool can_hand_over =
      identity_.turn > 0 && !directory.census()->successors(*scope_.partition, directory.self()).empty();
  if (!can_hand_over)
    drain_hold_.reset();
  else if (!drain_hold_)
    drain_hold_ = node_context_.hold_drain();
}

void key_host::on_stop() {
  // A node stops its hosts one after the other, so they must not wait for partitions that cannot answer.
  if (scope_.partition && scope_.hosts->directory().leader_of(*scope_.partition) == 0)
    return quit(*stop_reason_);
  for (std::uint32_t shard = 0; shard < shard_count; ++shard) activations_->vacate(shard);
}

void key_host::flush() {
  if (has_migrated_ || (is_deposed() && identity_.turn == 0)) {
    if (stop_reason_) quit(*stop_reason_);
    return;
  }
  if (prepares_rejoin() && !owns_any_shard()) return rejoin();
  // The host of a partition follows the leadership, which a probation moves away by itself.
  if (!scope_.partition && identity_.turn > 0 && health_.should_yield()) has_yielded_ = true;
  const bool hands_over = scope_.partition ? is_deposed() : node_context_.is_draining() || has_yielded_;
  keys::exchange command{.known_version = version_, .drains = stop_reason_ || hands_over};
  command.leaves = stop_reason_.has_value();
  for (std::uint32_t shard = 0; shard < shard_count; ++shard) {
    const bool is_vacant = activations_->is_vacant(shard);
    if (is_vacant && owns(shard)) command.given_up.push_back(shard);
    command.leaves = command.leaves && is_vacant;
  }
  const bool needs_exchange = activations_->needs_exchange() || !command.given_up.empty() || command.leaves ||
                              command.drains != drains_;
  if (!needs_exchange && !is_view_due_ && !is_exchange_due_ && !is_renewal_due()) return;
  is_exchange_due_ = false;
  reroutes_ = std::exchange(is_view_due_, false);
  if (reroutes_ && partition_count() == 0) wants_view_ = false;
  drains_ = command.drains;
  command.host = next_turn();
  const auto time = cluster_time(home_system());
  command.now_ms = time.earliest_ms;
  command.token_floor = tokens_per_ms * static_cast<std::uint64_t>(
                                            std::clamp<std::int64_t>(time.earliest_ms, 0, latest_time_ms));
  command.silent = lost_holders();
  command.may_isolate = has_isolation();
  command.keeps_receipts = partition_count() > 0 && scope_.hosts->directory().count_led_by(0) > 0;
  const auto size = activations_->fill(command, exchange_bytes_max());
  command.retention_ms += time.width_ms();
  admission_.on_saves_sent(command.saves.size(), size);
  set_reminder_timers(command);
  const auto given_up = command.given_up;
  exchange(std::move(command), size, &follow_up_of,
           [this, given_up](view& reply) { apply_view(reply, given_up); });
}

/// The root's table never assigns shards to a host that has once been draining.
bool key_host::prepares_rejoin() {
  if (!has_yielded_ || stop_reason_ || node_context_.is_draining()) return is_deposed();
  const bool is_needed = partition_count() == 0 && std::ranges::count(grants_, 0, &grant::host) > 0;
  if (health_.should_yield() && !is_needed) return false;
  for (std::uint32_t shard = 0; shard < shard_count; ++shard)
    if (owns(shard)) activations_->vacate(shard);
  return true;
}

void key_host::rejoin() {
  end_isolation();
  exchange(keys::exchange{.host = next_turn(), .drains = true, .leaves = true}, 0, &follow_up_of,
           [this](const view&) {
             has_yielded_ = false;
             reset_identity();
             grants_.assign(shard_count, {});
             version_ = 0;
             is_exchange_due_ = true;
             activations_->withdraw_status();
           });
}

/// The reply to an exchange names the reminders that are due. A new one that is due before the next lease
/// renewal gets an exchange of its own.
void key_host::set_reminder_timers(const keys::exchange& outgoing) {
  for (const auto& [key, stored] : outgoing.saves) {
    if (stored.alarms.empty()) continue;
    const auto due_ms = stored.alarms.front().due_ms;
    const auto delay_ms = due_ms - outgoing.now_ms;
    if (delay_ms <= 0 || delay_ms > whole_ms(holder_renewal)) continue;
    if (!reminder_timers_ms_.insert(due_ms).second) continue;
    bulwark::detail::wait_then(this, std::chrono::milliseconds{delay_ms}, [this, due_ms] {
      reminder_timers_ms_.erase(due_ms);
      is_exchange_due_ = true;
      flush_soon();
    });
  }
}

void key_host::apply_view(view& reply, const std::vector<std::uint32_t>& given_up) {
  const bool has_released_all =
      std::ranges::count(grants_, identity_.id, &grant::host) == std::ssize(given_up);
  if (reply.has_migrated && has_released_all) {
    has_migrated_ = true;
    grants_.assign(shard_count, {});
    drain_hold_.reset();
    end_isolation();
    activations_->withdraw_status();
    return reroute_parked();
  }
  if (reply.is_dismissed || reply.has_migrated)
    return quit(caf::make_error(service_error::fenced,
                                std::string{"this node lost its keys because it did not renew its lease"}));
  if (scope_.partition && !reply.is_partition)
    return quit(caf::make_error(service_error::fenced,
                                std::string{"the partition has not received this service yet"}));
  is_migrating_ = reply.is_migrating;
  postpone_watchdog(last_sent_at_ + holder_lease);
  permit_->extend(last_sent_at_ + holder_lease);
  watch_holders(reply.hosts);
  if (!lost_holders().empty()) is_exchange_due_ = true;
  if (!reply.isolated_key.empty())
    reply.due.push_back(reply.isolated_key);
  else if (reply.has_suspects && !has_isolation() && begin_isolation())
    is_exchange_due_ = true;
  else
    end_isolation();
  reroutes_ = std::exchange(version_, reply.version) != reply.version || reroutes_;
  if (!reply.grants.empty()) grants_ = std::move(reply.grants);
  if (!stop_reason_)
    for (const auto shard : given_up) activations_->reopen(shard);
  const auto served = activations_->served_by(reply);
  admission_.on_exchange(served, activations_->waiting_for_storage() - served, exchange_base_time(),
                         clock().now());
  if (scope_.partition)
    scope_.hosts->note_size(*scope_.partition, reply.usage.key_bytes + reply.usage.request_bytes);
  activations_->settle(reply);
  for (const auto shard : reply.to_give_up) activations_->vacate(shard);
  if (reply.is_version_3) resume_new_shards(reply.unfinished_shards);
  for (auto& key : reply.due)
    if (const auto shard = shard_of(key); !activations_->is_vacating(shard))
      activations_->admit({.key = std::move(key), .is_reminder = true}, grants_[shard].token);
  if (reroutes_) reroute_parked();
  const bool is_stopping = stop_reason_ || node_context_.is_draining();
  if (drains_ && is_stopping && reply.to_give_up.empty() && !drained_at_ && !scope_.partition) {
    const bool is_last =
        std::ranges::none_of(grants_, [&](const grant& owner) { return owner.node != node_context_.node; });
    drained_at_ = clock().now() + (is_last ? duration::zero() : propagation_time);
  }
}

/// An unfinished key stays active on its host, so the table is searched only when a shard arrives.
void key_host::resume_new_shards(std::uint64_t unfinished_shards) {
  std::uint64_t new_shards = 0;
  for (std::uint32_t shard = 0; shard < shard_count; ++shard) {
    const auto token = owns(shard) && !activations_->is_vacating(shard) ? grants_[shard].token : 0;
    if (std::exchange(resumed_tokens_[shard], token) != token && token != 0)
      new_shards |= std::uint64_t{1} << shard;
  }
  if ((new_shards & unfinished_shards) != 0) resume_keys({.shards = new_shards});
}

void key_host::resume_keys(const key_listing::list_keys& query) {
  ask(node_context_.state, holder_lease, query)
      .start(this, [this, query](const caf::expected<key_listing::key_page>& page) {
        if (!page) return resumed_tokens_.fill(0);  // The next view starts another search.
        for (const auto& listed : page->keys)
          if (const auto shard = shard_of(listed.key); owns(shard) && !activations_->is_vacating(shard))
            activations_->resume(listed.key, grants_[shard].token);
        if (page->keys.size() == query.count)
          resume_keys({.shards = query.shards, .after = page->keys.back().key});
        flush_soon();
      });
}

shard_set served_shards(const caf::actor& host) {
  auto* const actor = actor_as<key_host>(host);
  return actor ? actor->served_shards() : shard_set{};
}

caf::actor spawn_key_host(caf::actor_system& system, node_context node, keyed_kind kind, host_finder host_on,
                          host_scope scope) {
  return system.spawn<key_host>(std::move(node), std::move(kind), std::move(host_on), std::move(scope));
}

}  // namespace bulwark::consensus::keys
