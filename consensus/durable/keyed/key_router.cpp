// SPDX-License-Identifier: BSD-3-Clause
#include "key_router.hpp"

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/load_shedding.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/request_outcome.hpp"
#include "bulwark/consensus/node_health.hpp"
#include "bulwark/supervision/keyed_letter.hpp"

namespace bulwark::consensus::keys {

namespace {

constexpr duration relay_probe_timeout = std::chrono::seconds{1};

caf::message unwrap(key_answer answer) {
  if (answer.schema.empty() || !answer.content.match_elements<once::kept_answer>())
    return std::move(answer.content);
  auto kept = answer.content.get_as<once::kept_answer>(0);
  if (const auto schema = learn_schema(answer.schema)) kept.value.schema = schema->fingerprint();
  return caf::make_message(std::move(kept));
}

/// The key's host answers an empty deadlock probe at once.
key_call probe_for(const std::string& key, bool may_relay) {
  return {key, caf::make_message(key_control::deadlock_probe{}), {}, may_relay};
}

/// A transaction that writes is admitted by its arbiter, and a call from a keyed handler with that handler.
bool is_new_work(const pending_request& pending) {
  if (const auto* operation = pending.as<lock_operation>())
    return !pending.passes_lock() && operation->attempt.name.empty();
  return pending.caller.number == 0 && !pending.continues_work && !pending.as<outbox_message>() &&
         !pending.as<key_control::deadlock_probe>() && !pending.content_as<dead_letters::suspect_call>();
}

}  // namespace

key_router::key_router(service_actor& host, std::uint32_t node, const host_scope& scope,
                       key_activations& activations, host_admission& admission, host_finder host_on,
                       std::function<void()> flush_soon)
    : host_{host},
      node_{node},
      scope_{scope},
      activations_{activations},
      admission_{admission},
      host_on_{std::move(host_on)},
      flush_soon_{std::move(flush_soon)} {}

bool key_router::takes(const caf::mailbox_element& element) {
  const auto& content = element.content();
  if (content.match_elements<keyed_letter>()) {
    const auto& call = content.get_as<keyed_letter>(0);
    auto envelope = call.what.sender ? call.what : letter{element.sender, element.mid, call.what.content};
    accept_request(std::make_unique<pending_request>(call.key, std::move(envelope)));
    return true;
  }
  if (element.mid.is_response()) return false;
  if (content.match_elements<key_batches::answer_batch>()) {
    forwarded_.take(content.get_as<key_batches::answer_batch>(0));
    return true;
  }
  if (content.match_elements<key_batches::call_batch>()) {
    for (auto& call :
         received_.unpack({element.sender, element.mid}, content.get_as<key_batches::call_batch>(0)))
      accept_request(std::move(call));
    return true;
  }
  if (!content.match_elements<key_call>()) return false;
  const auto& call = content.get_as<key_call>(0);
  auto pending =
      std::make_unique<pending_request>(call.key, letter{element.sender, element.mid, call.content});
  pending->is_forwarded = true;
  pending->caller = call.caller;
  pending->may_relay = call.may_relay && !scope_.partition;
  accept_request(std::move(pending));
  return true;
}

void key_router::accept_request(pending_ptr pending) {
  if (pending->key.empty() || pending->key.size() > key_bytes_max)
    return pending->refuse(
        caf::make_error(caf::sec::invalid_argument,
                        "the key has " + std::to_string(pending->key.size()) + " bytes; expected 1 to 255"));
  const auto partition = scope_.partition ? 0 : scope_.partition_of(pending->key);
  while (waiting_.size() <= partition) waiting_.push_back(std::make_shared<bool>());
  // The requests that fill the host may be waiting for a transaction, so that must be able to end.
  if (is_overloaded(partition) && !pending->passes_lock()) return pending->fail(shed());
  if (!pending->batch) pending->above = errand_of(pending->envelope.sender, pending->envelope.id);
  for (const auto* context = pending->above.get(); context && pending->caller.number == 0;
       context = context->above.get())
    if (context->keyed_turn)
      pending->caller = *static_cast<const key_control::turn_id*>(context->keyed_turn.get());
  if (pending->above) {
    pending->deadline = pending->above->deadline;
    pending->timeline.trace = pending->above->trace;
    pending->is_traced = bool{pending->above->trace};
  }
  const auto continues_work = activations_.kind().continues_work;
  pending->continues_work = continues_work && continues_work(pending->envelope.content);
  pending->is_new_work = is_new_work(*pending);
  // The later steps of a transaction show whether its `acquire` was valid.
  const auto allows_stale_reply = activations_.kind().allows_stale_reply;
  pending->allows_stale_reply = pending->is_step(key_control::lock_step::acquire) ||
                                pending->is_step(key_control::lock_step::committed) ||
                                (allows_stale_reply && allows_stale_reply(pending->envelope.content));
  const auto arrival = now();
  admission_.observe_mailbox(host_, arrival);
  if (pending->is_new_work && !admits_from_mailbox(arrival)) return pending->fail(shed());
  pending->start_by = std::min(arrival + options_.patience, pending->deadline);
  if (pending->as<lock_operation>() && !pending->passes_lock())
    pending->worth_lock_until = arrival + (pending->start_by - arrival) / 2;
  pending->quota = waiting_[partition];
  route(std::move(pending));
}

/// All requests of a node pass the root's host. If that falls behind although it refuses them, the hosts of
/// the node's partitions must leave it more time.
bool key_router::admits_from_mailbox(instant arrival) {
  const duration queue_time = process_shedding().queue_time;
  if (admission_.admits_from_mailbox(queue_time, arrival))
    return !scope_.partition || !scope_.hosts->is_saturated(arrival) ||
           activations_.core().waiting_for_storage() < host_admission::requests_always_admitted;
  if (scope_.hosts && !scope_.partition && admission_.is_mailbox_slower_than(2 * queue_time, arrival))
    scope_.hosts->note_saturation(arrival + queue_time);
  return false;
}

caf::error key_router::shed() const { return shed_request("the keyed service " + activations_.kind().name); }

/// Half of the limit is divided among the partitions, so one that is down leaves room for the others.
bool key_router::is_overloaded(std::uint32_t partition) const {
  const auto requests_in = [](const auto& counter) {
    return static_cast<std::size_t>(counter.use_count() - 1);
  };
  std::size_t total = 0;
  for (const auto& counter : waiting_) total += requests_in(counter);
  if (total >= options_.waiting_max) return true;
  if (scope_.partition || scope_.partition_count() <= 1) return false;
  return 2 * total >= options_.waiting_max &&
         2 * requests_in(waiting_[partition]) * scope_.partition_count() >= options_.waiting_max;
}

void key_router::route(pending_ptr pending) {
  const auto shard = shard_of(pending->key);
  const auto& owner = activations_.shards().grants()[shard];
  const bool may_forward = !pending->is_forwarded || pending->may_relay;
  // The host of a partition gets such requests from itself, such as the outcome of a transaction.
  const bool is_elsewhere_in_partition = scope_.partition && owner.node != node_;
  const auto& core = activations_.core();
  if (core.accepts(*pending)) {
    if (pending->is_new_work &&
        !admission_.admits_to_storage(core.waiting_for_storage(), process_shedding().queue_time, now()))
      return pending->fail(shed());
    if (scope_.partition) scope_.hosts->count_request(*scope_.partition);
    activations_.admit(std::move(pending));
  } else if (scope_.partition && scope_.hosts->is_handing_over(owner.node, *scope_.partition)) {
    // The previous leader keeps a shard until the handlers in it have finished.
    send_call(std::move(pending), owner.node, scope_.hosts->find(owner.node, *scope_.partition));
  } else if ((owner.host == 0 || is_elsewhere_in_partition) && may_forward && scope_.partition_count() > 0) {
    route_to_partition(std::move(pending), shard);
  } else if (!may_forward || owner.host == 0 || owner.node == node_) {
    if (owner.host != 0 && !core.shards().owns(shard) && !pending->is_forwarded) {
      pending->timeline.enter("wait", "has restarted, and its previous lease on the key has not ended yet",
                              owner.node);
    } else {
      pending->timeline.enter("wait", "for the key to be assigned to a node");
    }
    wait_for_view(std::move(pending));
  } else {
    forward(std::move(pending), owner.node);
  }
}

/// A partition refuses a shard that it has not opened, so this needs no answer from the root.
void key_router::route_to_partition(pending_ptr pending, std::uint32_t shard) {
  const auto partition = scope_.hosts->directory().shards().partition_of(shard);
  const auto leader = scope_.hosts->directory().leader_of(partition);
  const auto host = scope_.hosts->find(leader, partition);
  const bool is_reachable = host && !is_link_silent(node_, leader);
  // A partition that is led here lacks its host only for a moment.
  const auto relay =
      choose_relay(*pending, key_relays::partition(partition), is_reachable || leader == node_);
  if (!is_reachable && relay == 0) unreachable_partitions_.set(partition);
  if (!unreachable_partitions_[partition] && relay != 0)
    return send_call(std::move(pending), relay, reachable_host(relay), true);
  if (!unreachable_partitions_[partition]) return send_call(std::move(pending), leader, host);
  pending->timeline.enter("wait", "for a leader of the key's partition");
  wait_for_view(std::move(pending));
}

void key_router::forward(pending_ptr pending, std::uint32_t node) {
  // Such a request must not be forwarded to a node that cannot decode it.
  if (auto unsupported = activations_.check_support(*pending)) return pending->refuse(std::move(unsupported));
  const auto host = reachable_host(node);
  const auto relay = choose_relay(*pending, key_relays::node(node), host != nullptr);
  if (!host && relay == 0) unreachable_nodes_.insert(node);
  if (unreachable_nodes_.contains(node)) {
    pending->timeline.enter("wait", "is unreachable, and its lease on the key has not expired yet", node);
    return wait_for_view(std::move(pending));
  }
  if (relay != 0) return send_call(std::move(pending), relay, reachable_host(relay), true);
  send_call(std::move(pending), node, host);
}

caf::actor key_router::reachable_host(std::uint32_t node) const {
  if (!host_on_ || is_link_silent(node_, node)) return {};
  const auto host = host_on_(node);
  return host ? *host : caf::actor{};
}

std::uint32_t key_router::choose_relay(const pending_request& pending, key_relays::destination target,
                                       bool is_reachable) {
  if (pending.is_forwarded) return 0;
  if (const auto way = relays_.way_of(pending.key)) return *way != 0 && reachable_host(*way) ? *way : 0;
  if (is_reachable) return 0;
  if (const auto relay = relays_.relay_to(target); relay != 0 && reachable_host(relay)) return relay;
  if (!relays_.is_probe_due(target, now())) return 0;
  std::set<std::uint32_t> nodes;
  for (const auto& owner : activations_.shards().grants()) nodes.insert(owner.node);
  if (scope_.partition_count() > 0) nodes.merge(scope_.hosts->directory().census()->nodes());
  std::vector<std::uint32_t> candidates;
  for (const auto node : nodes)
    if (node != 0 && node != node_ && reachable_host(node)) candidates.push_back(node);
  const auto candidate = relays_.begin_probe(target, candidates, now());
  if (candidate == 0) return 0;
  ask(reachable_host(candidate), relay_probe_timeout, probe_for(pending.key, true))
      .start(&host_, [this, target, candidate](const caf::expected<key_answer>& reply) {
        relays_.end_probe(target, reply ? candidate : 0, now());
      });
  return 0;
}

void key_router::send_call(pending_ptr pending, std::uint32_t node, const caf::actor& host, bool is_relayed) {
  if (!host) return wait_for_view(std::move(pending));
  const bool is_partitioned = scope_.partition_count() > 0;
  const auto partition = scope_.partition_of(pending->key);
  auto& limit = forward_limits_[is_partitioned ? key_relays::partition(partition) : key_relays::node(node)];
  if (limit.begin_probe(now()))
    ask(host, holder_lease, probe_for(pending->key, is_relayed))
        .start(&host_, [this, &limit](const caf::expected<key_answer>&) {
          limit.on_probe_returned(process_shedding().queue_time, now());
        });
  if (pending->is_new_work && !limit.admits(process_shedding().queue_time, now()))
    return pending->fail(shed());
  if (pending->is_new_work && node != node_ && !link_admits_request(node_, node))
    return pending->fail(shed_request("the link to " + to_string(node_id{node})));
  limit.on_sent();
  pending->timeline.enter("forward", is_relayed ? "relays to the key's node" : "has the key", node);
  relays_.on_sent(pending->key, is_relayed ? node : 0);
  pending->trip = {node, is_relayed, &limit, now()};
  if (is_relayed) return forwarded_.send_alone(std::move(pending), host);
  forwarded_.send(std::move(pending), host,
                  is_partitioned ? scope_.hosts->directory().shards().number_of(partition) : 0);
}

void key_router::on_returned(pending_ptr pending, caf::expected<key_answer> reply) {
  const auto trip = pending->trip;
  trip.limit->on_answer(
      reply && reply->content.match_elements<caf::error>() && is_shed(reply->content.get_as<caf::error>(0)),
      now());
  relays_.on_returned(pending->key);
  if (trip.is_relayed && !reply) relays_.distrust(trip.node);
  if (reply) return pending->answer(unwrap(std::move(*reply)));
  if (outcome_of(reply.error()) != request_outcome::not_done)
    return pending->refuse(std::move(reply.error()));
  pace_.on_returned(++pending->returns, now() - trip.began);
  wait_for_view(std::move(pending));
}

void key_router::send_batches() {
  forwarded_.flush();
  received_.flush();
}

void key_router::wait_for_view(pending_ptr pending) {
  pending->is_new_work = false;  // The backlog of a failover is no overload.
  if (pending->is_forwarded)
    pending->refuse(caf::make_error(service_error::not_handled));
  else
    parked_.push_back(std::move(pending));
  if (is_view_due_ && scope_.partition_count() == 0) return;
  if (std::exchange(is_pausing_, true)) return;
  bulwark::detail::wait_then(&host_, pace_.next_pause(now()), [this] {
    is_pausing_ = false;
    is_view_due_ = true;
    flush_soon_();
    // No view arrives while the root has no majority, or once all shards have left it.
    if (scope_.partition_count() > 0) reroute_parked();
  });
}

void key_router::on_exchange_sent() { reroutes_ = std::exchange(is_view_due_, false); }

void key_router::on_view(bool has_new_grants) {
  if (reroutes_ || has_new_grants) reroute_parked();
}

void key_router::reroute_parked() {
  unreachable_nodes_.clear();
  unreachable_partitions_.reset();
  pace_.on_rerouted(std::ssize(parked_));
  for (auto& pending : std::exchange(parked_, {})) route(std::move(pending));
}

void key_router::refuse_unsupported_requests() {
  parked_.remove_if([this](const pending_ptr& pending) {
    const auto unsupported = activations_.check_support(*pending);
    if (unsupported)
      pending->refuse(caf::make_error(
          service_error::not_handled,
          "either this node has not reached a majority yet, or " + error_sentence(unsupported)));
    return bool{unsupported};
  });
}

/// The way to a partition does not depend on the root's membership, and so stays open until its link closes.
bool key_router::is_lost(const pending_request& pending) const {
  const auto node = pending.trip.node;
  if (scope_.partition_count() == 0 || node == node_) return false;
  const auto& directory = scope_.hosts->directory();
  const auto leader = directory.leader_of(scope_.partition_of(pending.key));
  return leader != 0 && leader != node && directory.has_lost(node);
}

void key_router::tick() {
  // The last pause may have ended before this node knew of the partitions.
  if (scope_.partition_count() > 0 && !is_pausing_ && !parked_.empty()) reroute_parked();
  forwarded_.tick(std::bind_front(&key_router::is_lost, this));
  parked_.remove_if([time = now()](const pending_ptr& pending) {
    if (time > pending->start_by) pending->refuse(caf::make_error(service_error::expired));
    return time > pending->start_by;
  });
}

void key_router::abandon() {
  for (const auto& pending : parked_) pending->refuse(caf::make_error(service_error::not_handled));
  forwarded_.abandon();
  received_.flush();
}

}  // namespace bulwark::consensus::keys
