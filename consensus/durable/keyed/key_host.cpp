// SPDX-License-Identifier: BSD-3-Clause
#include "key_host.hpp"

#include <algorithm>
#include <utility>

#include "bulwark/actors/actor_as.hpp"
#include "bulwark/actors/cluster_time.hpp"
#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/messages.hpp"
#include "group_writer.hpp"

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
  command.extension.records = {};
  command.extension.requests = {};
  command.extension.progress = {};
  command.dead_reminders = {};
  command.given_up = {};
  return command;
}

}  // namespace

key_host::key_host(caf::actor_config& config, node_context node, keyed_kind kind, host_finder host_on,
                   host_scope scope)
    : lease_holder{config, std::move(node)}, scope_{std::move(scope)}, admission_{kind.saves_per_request} {
  if (kind.options.kills_process && kind.options.takeover == key_takeover::after_lease &&
      !has_virtual_time(home_system()))
    watchdog_ = std::make_shared<lease_watchdog>();
  activations_.emplace(*this, identity_.id, std::move(kind), node_context_, watchdog_,
                       [this](pending_ptr pending) { router_->wait_for_view(std::move(pending)); });
  router_.emplace(*this, node_context_.node, scope_, *activations_, admission_, std::move(host_on),
                  [this] { flush_soon(); });
}

bool key_host::takes(caf::mailbox_element& element) {
  if (const auto& content = std::as_const(element).content(); content.match_elements<collection_request>()) {
    const auto& [key, name] = content.get_as<collection_request>(0);
    auto pending = std::make_unique<pending_request>(key, letter{element.sender, element.mid});
    pending->kind = collection_lookup{name};
    activations_->admit(std::move(pending));
    return true;
  }
  return router_->takes(element) || lease_holder::takes(element);
}

caf::behavior key_host::make_behavior() {
  begin();
  return {[this](turn_report& report) { activations_->take(report); },
          [this](batches_due) {
            are_batches_due_ = false;
            router_->send_batches();
          },
          [](const host_task& task) { task.run(); },
          [this](delegated_answer& late) { activations_->take(late); },
          [this](const key_ended& ended) {
            activations_->take(ended);
            flush_soon();  // Its shard may be vacant now.
          }};
}

caf::invoke_message_result key_host::consume(caf::mailbox_element& element) {
  const auto result = lease_holder::consume(element);
  if (!activations_ || getf(is_shutting_down_flag)) return result;
  for (const auto due_ms : activations_->take_near_reminders()) set_reminder_timer(due_ms);
  if (activations_->needs_read()) activations_->read_rows_for_core(exchange_bytes_max());
  if (activations_->needs_exchange() && identity_.turn > 0 && !has_migrated_ && !waits_for_more())
    flush_soon();
  if (router_->has_batches() && !std::exchange(are_batches_due_, true)) send(this, batches_due{});
  return result;
}

void key_host::on_exit() {
  activations_->abandon();
  router_->abandon();
  router_.reset();
  activations_.reset();
  lease_holder::on_exit();
}

shard_set key_host::served_shards() {
  shard_set served;
  if (!activations_ || !activations_->core().context().has_lease()) return served;
  for (std::uint32_t shard = 0; shard < shard_count; ++shard) served[shard] = shards().serves(shard);
  return served;
}

void key_host::on_tick() {
  const auto now = clock().now();
  admission_.observe_mailbox(*this, now);
  if (scope_.partition_count() > 0) follow_partitions();
  if (watchdog_ && watchdog_->is_overdue(now))
    complain("keyed overdue",
             "this node's lease on its keys has expired while a handler is still running; the process will "
             "be killed unless the handler returns immediately (see keyed_options::kills_process)");
  activations_->core().tick(awake_max());
  if (shards().version() == 0 && scope_.partition_count() == 0 && now >= started_at_ + first_view_timeout)
    router_->refuse_unsupported_requests();
  router_->tick();
  if (!hosts_to_preempt().empty()) is_exchange_due_ = true;
  if (drained_at_ && now >= *drained_at_) drain_hold_.reset();
}

std::size_t key_host::awake_max() const {
  const auto limit = activations_->awake_max();
  if (!scope_.partition) return limit;
  const auto& directory = scope_.hosts->directory();
  return limit / std::max(directory.count_led_by(directory.self()), 1U);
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
  if ((is_migrating_ || is_deposed()) && shards().owned_count() > 0) is_exchange_due_ = true;
  if (!scope_.partition) {
    if (const auto supervisor = caf::actor_cast<caf::actor>(scope_.supervisor))
      scope_.hosts->start_missing(supervisor, node_context_, activations_->kind());
    return;
  }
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
  activations_->core().leave();
}

void key_host::flush() {
  if (has_migrated_ || (is_deposed() && identity_.turn == 0)) {
    if (stop_reason_) quit(*stop_reason_);
    return;
  }
  if (prepares_rejoin() && shards().owned_count() == 0) return rejoin();
  // The host of a partition follows the leadership, which a probation moves away by itself.
  if (!scope_.partition && identity_.turn > 0 && health_.should_yield()) has_yielded_ = true;
  const bool hands_over = scope_.partition ? is_deposed() : node_context_.is_draining() || has_yielded_;
  const bool drains = stop_reason_ || hands_over;
  const bool has_news = activations_->core().needs_exchange() || !shards().ready_to_give_up().empty() ||
                        shards().is_ready_to_leave() || drains != drains_;
  const bool is_renewal = !has_news && !router_->is_view_due() && !is_exchange_due_;
  if (is_renewal ? !is_renewal_due() : waits_for_more()) return;
  gathering_ = {};
  is_exchange_due_ = false;
  drains_ = drains;
  router_->on_exchange_sent();
  keys::exchange command{.host = next_turn(), .drains = drains, .extension = {.is_renewal = is_renewal}};
  const auto time = cluster_time(home_system());
  command.now_ms = time.earliest_ms;
  command.token_floor = tokens_per_ms * static_cast<std::uint64_t>(
                                            std::clamp<std::int64_t>(time.earliest_ms, 0, latest_time_ms));
  command.silent = lost_holders();
  std::ranges::copy(hosts_to_preempt(), std::back_inserter(command.silent));
  command.may_isolate = has_isolation();
  command.keeps_receipts = scope_.partition_count() > 0 && scope_.hosts->directory().count_led_by(0) > 0;
  command.retention_ms = time.width_ms();
  const auto size = activations_->fill(command, exchange_bytes_max());
  admission_.on_saves_sent(command.saves.size() + command.extension.records.size(), size);
  exchange(std::move(command), size, &follow_up_of, [this](view& reply) { apply_view(reply); });
}

bool key_host::waits_for_more() {
  if (!gathering_.is_waiting()) return false;
  const auto delay = gathering_.delay(activations_->core().waiting_for_storage(), clock().now());
  if (delay == duration::zero()) return false;
  if (!std::exchange(has_gathering_timer_, true))
    bulwark::detail::wait_then(this, delay, [this] {
      has_gathering_timer_ = false;
      flush_soon();
    });
  return true;
}

/// The root's table never assigns shards to a host that has once been draining.
bool key_host::prepares_rejoin() {
  if (!has_yielded_ || stop_reason_ || node_context_.is_draining()) return is_deposed();
  const bool is_needed =
      scope_.partition_count() == 0 && std::ranges::contains(shards().grants(), 0, &grant::host);
  if (health_.should_yield() && !is_needed) return false;
  for (std::uint32_t shard = 0; shard < shard_count; ++shard)
    if (shards().owns(shard)) activations_->core().release(shard);
  return true;
}

void key_host::rejoin() {
  end_isolation();
  exchange(keys::exchange{.host = next_turn(), .drains = true, .leaves = true}, 0, &follow_up_of,
           [this](const view&) {
             has_yielded_ = false;
             reset_identity();
             activations_->core().rejoin(identity_.id);
             is_exchange_due_ = true;
             activations_->withdraw_status();
           });
}

/// Due reminders are found after each exchange. A new one that is due before the next lease renewal gets an
/// exchange of its own.
void key_host::set_reminder_timer(std::int64_t due_ms) {
  const auto delay_ms = due_ms - cluster_time(home_system()).earliest_ms;
  if (delay_ms > whole_ms(holder_renewal) || !reminder_timers_ms_.insert(due_ms).second) return;
  bulwark::detail::wait_then(this, std::chrono::milliseconds{delay_ms}, [this, due_ms] {
    reminder_timers_ms_.erase(due_ms);
    is_exchange_due_ = true;
    flush_soon();
  });
}

void key_host::apply_view(view& reply) {
  if (reply.has_migrated && shards().is_giving_up_all()) {
    has_migrated_ = true;
    activations_->core().rejoin(identity_.id);
    drain_hold_.reset();
    end_isolation();
    activations_->withdraw_status();
    return router_->on_view(true);
  }
  if (reply.is_dismissed || reply.has_migrated)
    return quit(caf::make_error(service_error::fenced,
                                std::string{"this node lost its keys because it did not renew its lease"}));
  if (scope_.partition && !reply.is_partition)
    return quit(caf::make_error(service_error::fenced,
                                std::string{"the partition has not received this service yet"}));
  is_migrating_ = reply.is_migrating;
  postpone_watchdog(last_sent_at_ + holder_lease);
  watch_holders(reply.hosts);
  if (!lost_holders().empty()) is_exchange_due_ = true;
  takeovers_.on_view(reply, identity_, last_sent_at_, clock().now());
  if (reply.extension.revision > 0 && scope_.hosts && exchange_target_ == node_context_.state) {
    exchange_target_ =
        table_behind_writer(scope_.hosts->directory().writer,
                            scope_.partition.value_or(partitions::root_index), activations_->kind().name);
    is_exchange_due_ = true;  // Its reply brings the guard.
  }
  const auto& core = activations_->core();
  const auto served = core.served_by(reply), waiting = core.waiting_for_storage() - served;
  if (activations_->kind().saves_per_request > 1)
    gathering_.on_written(served, waiting, last_sent_at_, clock().now());
  admission_.on_exchange(served + core.served_before_view(), waiting, exchange_base_time(), clock().now());
  if (scope_.partition)
    scope_.hosts->note_size(*scope_.partition, reply.usage.key_bytes + reply.usage.request_bytes);
  const bool has_new_grants = reply.version != shards().version();
  activations_->settle(reply, last_sent_at_ + holder_lease);
  follow_suspects(reply);
  router_->on_view(has_new_grants);
  const bool is_stopping = stop_reason_ || node_context_.is_draining();
  if (drains_ && is_stopping && reply.to_give_up.empty() && !drained_at_ && !scope_.partition) {
    const bool is_last = std::ranges::none_of(
        shards().grants(), [&](const grant& owner) { return owner.node != node_context_.node; });
    drained_at_ = clock().now() + (is_last ? duration::zero() : propagation_time);
  }
}

/// Only the leader of the table's group judges other nodes, so two that cannot reach each other do not take
/// turns.
std::vector<holder> key_host::hosts_to_preempt() const {
  if (!scope_.hosts) return {};
  return takeovers_.to_preempt(scope_.partition && !is_deposed(), [this](std::uint32_t node) {
    return scope_.hosts->directory().has_leader_lost(scope_.partition.value_or(partitions::root_index), node);
  });
}

void key_host::follow_suspects(const view& reply) {
  if (!reply.isolated_key.empty()) return;
  if (reply.has_suspects && !has_isolation() && begin_isolation()) {
    is_exchange_due_ = true;
  } else {
    end_isolation();
  }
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
