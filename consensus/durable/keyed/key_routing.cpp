// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/load_shedding.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/request_outcome.hpp"
#include "bulwark/supervision/keyed_letter.hpp"
#include "key_host.hpp"

// Takes the messages for keys to the hosts of those keys.
namespace bulwark::consensus::keys {

namespace {

/// The pause between two lookups of the shard owners. It grows with the number of requests that the last
/// lookup rerouted, and with the time for which requests have been waiting.
constexpr duration view_pause = std::chrono::milliseconds{10};
constexpr duration view_pause_per_request = std::chrono::microseconds{10};
constexpr duration view_backoff_max = std::chrono::milliseconds{100};
constexpr int view_backoff_divisor = 32;
/// Requests that keep coming back, and do so slowly, are filling a link. A longer pause then leaves most of
/// its time to the log, which their host needs before it can take them.
constexpr std::uint32_t returns_before_pause = 3;
constexpr duration slow_return = std::chrono::milliseconds{20};
constexpr duration return_pause_max = std::chrono::seconds{1};
constexpr int return_pause_factor = 8;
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

instant deadline_of(const pending_request& pending) {
  return pending.above ? pending.above->deadline : instant::max();
}

}  // namespace

bool key_host::takes(caf::mailbox_element& element) {
  const auto& content = std::as_const(element).content();
  if (content.match_elements<keyed_letter>()) {
    const auto& call = content.get_as<keyed_letter>(0);
    accept_request({call.key, call.what});
  } else if (content.match_elements<key_call>()) {
    const auto& call = content.get_as<key_call>(0);
    accept_request({.key = call.key,
                    .envelope = {element.sender, element.mid, call.content},
                    .is_forwarded = true,
                    .caller = call.caller,
                    .may_relay = call.may_relay && !scope_.partition});
  } else {
    return lease_holder::takes(element);
  }
  return true;
}

void key_host::accept_request(pending_request pending) {
  if (pending.key.empty() || pending.key.size() > key_bytes_max)
    return pending.refuse(
        caf::make_error(caf::sec::invalid_argument,
                        "the key has " + std::to_string(pending.key.size()) + " bytes; expected 1 to 255"));
  const auto partition =
      partition_count() > 0 && !scope_.partition ? shard_of(pending.key) % partition_count() : 0;
  while (waiting_.size() <= partition) waiting_.push_back(std::make_shared<bool>());
  // The requests that fill the host may be waiting for a transaction, so that must be able to end.
  if (is_overloaded(partition) && !pending.passes_lock()) return pending.fail(shed());
  pending.above = errand_of(pending.envelope.sender, pending.envelope.id);
  for (const auto* context = pending.above.get(); context && pending.caller.number == 0;
       context = context->above.get())
    if (context->keyed_turn)
      pending.caller = *static_cast<const key_control::turn_id*>(context->keyed_turn.get());
  const auto now = clock().now();
  pending.is_new_work = is_new_work(pending);
  admission_.observe_mailbox(*this, now);
  if (pending.is_new_work && !admission_.admits_from_mailbox(process_shedding().queue_time, now))
    return pending.fail(shed());
  pending.start_by = std::min(now + options_.patience, deadline_of(pending));
  if (pending.as<key_control::lock_request>() && !pending.passes_lock())
    pending.worth_lock_until = now + (pending.start_by - now) / 2;
  pending.quota = waiting_[partition];
  if (pending.above) pending.timeline.trace = pending.above->trace;
  route(std::move(pending));
}

/// A transaction that writes is admitted by its arbiter, and a call from a keyed handler with that handler.
bool key_host::is_new_work(const pending_request& pending) const {
  if (const auto* step = pending.as<key_control::lock_request>())
    return !pending.passes_lock() && step->attempt.name.empty();
  const auto continues_work = activations_->kind().continues_work;
  return pending.caller.number == 0 && !pending.as<key_control::delivery>() &&
         !pending.as<key_control::deadlock_probe>() && !pending.as<dead_letters::suspect_call>() &&
         !(continues_work && continues_work(pending.envelope.content));
}

caf::error key_host::shed() const { return shed_request("the keyed service " + activations_->kind().name); }

/// Half of the limit is divided among the partitions, so one that is down leaves room for the others.
bool key_host::is_overloaded(std::uint32_t partition) const {
  const auto requests_in = [](const auto& counter) {
    return static_cast<std::size_t>(counter.use_count() - 1);
  };
  std::size_t total = 0;
  for (const auto& counter : waiting_) total += requests_in(counter);
  if (total >= options_.waiting_max) return true;
  if (scope_.partition || partition_count() <= 1) return false;
  return 2 * total >= options_.waiting_max &&
         2 * requests_in(waiting_[partition]) * partition_count() >= options_.waiting_max;
}

void key_host::route(pending_request pending) {
  const auto shard = shard_of(pending.key);
  const auto& owner = grants_[shard];
  const bool may_forward = !pending.is_forwarded || pending.may_relay;
  if (owns(shard) && activations_->accepts(pending, shard)) {
    if (pending.is_new_work && !admission_.admits_to_storage(activations_->waiting_for_storage(),
                                                             process_shedding().queue_time, clock().now()))
      return pending.fail(shed());
    if (scope_.partition) scope_.hosts->count_request(*scope_.partition);
    activations_->admit(std::move(pending), owner.token);
    if (activations_->needs_exchange()) flush_soon();
  } else if (scope_.partition && scope_.hosts->is_handing_over(owner.node, *scope_.partition)) {
    // The previous leader keeps a shard until the handlers in it have finished.
    send_call(std::move(pending), owner.node, scope_.hosts->find(owner.node, *scope_.partition));
  } else if (owner.host == 0 && may_forward && partition_count() > 0) {
    route_to_partition(std::move(pending), shard);
  } else if (!may_forward || owner.host == 0 || owner.node == node_context_.node) {
    if (owner.host != 0 && !owns(shard) && !pending.is_forwarded) {
      pending.timeline.enter("wait", "has restarted, and its previous lease on the key has not ended yet",
                             owner.node);
    } else {
      pending.timeline.enter("wait", "for the key to be assigned to a node");
    }
    wait_for_view(std::move(pending));
  } else {
    forward(std::move(pending), owner.node);
  }
}

/// A partition refuses a shard that it has not opened, so this needs no answer from the root.
void key_host::route_to_partition(pending_request pending, std::uint32_t shard) {
  const auto partition = shard % partition_count();
  const auto leader = scope_.hosts->directory().leader_of(partition);
  const auto host = scope_.hosts->find(leader, partition);
  const bool is_reachable = host && !is_link_silent(node_context_.node, leader);
  // A partition that is led here lacks its host only for a moment.
  const auto relay =
      choose_relay(pending, key_relays::partition(partition), is_reachable || leader == node_context_.node);
  if (!is_reachable && relay == 0) unreachable_partitions_.set(partition);
  if (!unreachable_partitions_[partition] && relay != 0)
    return send_call(std::move(pending), relay, reachable_host(relay), true);
  if (!unreachable_partitions_[partition]) return send_call(std::move(pending), leader, host);
  pending.timeline.enter("wait", "for a leader of the key's partition");
  wait_for_view(std::move(pending));
}

void key_host::forward(pending_request pending, std::uint32_t node) {
  // Such a request must not be forwarded to a node that cannot decode it.
  if (auto unsupported = activations_->check_support(pending)) return pending.refuse(std::move(unsupported));
  const auto host = reachable_host(node);
  const auto relay = choose_relay(pending, key_relays::node(node), host != nullptr);
  if (!host && relay == 0) unreachable_nodes_.insert(node);
  if (unreachable_nodes_.contains(node)) {
    pending.timeline.enter("wait", "is unreachable, and its lease on the key has not expired yet", node);
    return wait_for_view(std::move(pending));
  }
  if (relay != 0) return send_call(std::move(pending), relay, reachable_host(relay), true);
  send_call(std::move(pending), node, host);
}

caf::actor key_host::reachable_host(std::uint32_t node) const {
  if (is_link_silent(node_context_.node, node)) return {};
  const auto host = host_on_(node);
  return host ? *host : caf::actor{};
}

std::uint32_t key_host::choose_relay(const pending_request& pending, key_relays::destination target,
                                     bool is_reachable) {
  if (pending.is_forwarded) return 0;
  if (const auto way = relays_.way_of(pending.key)) return *way != 0 && reachable_host(*way) ? *way : 0;
  if (is_reachable) return 0;
  if (const auto relay = relays_.relay_to(target); relay != 0 && reachable_host(relay)) return relay;
  if (!relays_.is_probe_due(target, clock().now())) return 0;
  std::set<std::uint32_t> nodes;
  for (const auto& owner : grants_) nodes.insert(owner.node);
  if (partition_count() > 0) nodes.merge(scope_.hosts->directory().census()->nodes());
  std::vector<std::uint32_t> candidates;
  for (const auto node : nodes)
    if (node != 0 && node != node_context_.node && reachable_host(node)) candidates.push_back(node);
  const auto candidate = relays_.begin_probe(target, candidates, clock().now());
  if (candidate == 0) return 0;
  ask(reachable_host(candidate), relay_probe_timeout, probe_for(pending.key, true))
      .start(this, [this, target, candidate](const caf::expected<key_answer>& reply) {
        relays_.end_probe(target, reply ? candidate : 0, clock().now());
      });
  return 0;
}

void key_host::send_call(pending_request pending, std::uint32_t node, const caf::actor& host,
                         bool is_relayed) {
  if (!host) return wait_for_view(std::move(pending));
  const auto count = partition_count();
  auto& limit = forward_limits_[count > 0 ? key_relays::partition(shard_of(pending.key) % count)
                                          : key_relays::node(node)];
  if (limit.begin_probe(clock().now()))
    ask(host, holder_lease, probe_for(pending.key, is_relayed))
        .start(this, [this, &limit](const caf::expected<key_answer>&) {
          limit.on_probe_returned(process_shedding().queue_time, clock().now());
        });
  if (pending.is_new_work && !limit.admits(process_shedding().queue_time, clock().now()))
    return pending.fail(shed());
  if (pending.is_new_work && node != node_context_.node && !link_admits_request(node_context_.node, node))
    return pending.fail(shed_request("the link to " + to_string(node_id{node})));
  limit.on_sent();
  pending.timeline.enter("forward", is_relayed ? "relays to the key's node" : "has the key", node);
  relays_.on_sent(pending.key, is_relayed ? node : 0);
  const auto call = ask(host, options_.patience + options_.turn_limit + holder_lease,
                        key_call{pending.key, pending.envelope.content, pending.caller, is_relayed});
  const auto position = forwarded_.insert(forwarded_.end(), std::move(pending));
  const asking context{this, deadline_of(*position), {}, position->timeline.trace};
  call.start(context, [this, position, node, is_relayed, &limit,
                       sent_at = clock().now()](caf::expected<key_answer> reply) {
    limit.on_answer(
        reply && reply->content.match_elements<caf::error>() && is_shed(reply->content.get_as<caf::error>(0)),
        clock().now());
    auto returned = std::move(*position);
    forwarded_.erase(position);
    relays_.on_returned(returned.key);
    if (is_relayed && !reply) relays_.distrust(node);
    if (reply) return returned.answer(unwrap(std::move(*reply)));
    if (outcome_of(reply.error()) != request_outcome::not_done)
      return returned.refuse(std::move(reply.error()));
    if (const auto time = clock().now() - sent_at;
        ++returned.returns >= returns_before_pause && time > slow_return)
      slowest_return_ = std::max(slowest_return_, time);
    wait_for_view(std::move(returned));
  });
}

/// Handles a request for which one of the two hosts has an outdated view of the key's owner. The host that
/// received the request first retries it.
void key_host::wait_for_view(pending_request pending) {
  pending.is_new_work = false;  // The backlog of a failover is no overload.
  if (pending.is_forwarded)
    pending.refuse(caf::make_error(service_error::not_handled));
  else
    parked_.push_back(std::move(pending));
  if (std::exchange(wants_view_, true)) return;
  const auto now = clock().now();
  if (now - std::exchange(last_parked_at_, now) > 4 * view_backoff_max) parked_since_ = now;
  const auto extra_pause =
      std::min((now - parked_since_) / view_backoff_divisor, view_backoff_max) +
      std::min(return_pause_factor * std::exchange(slowest_return_, {}), return_pause_max);
  bulwark::detail::wait_then(this, view_pause + extra_pause + rerouted_ * view_pause_per_request, [this] {
    is_view_due_ = true;
    flush_soon();
    if (partition_count() == 0) return;
    // No view arrives while the root has no majority.
    wants_view_ = false;
    reroute_parked();
  });
}

void key_host::reroute_parked() {
  unreachable_nodes_.clear();
  unreachable_partitions_.reset();
  rerouted_ = std::ssize(parked_);
  for (auto& pending : std::exchange(parked_, {})) route(std::move(pending));
}

/// The table of a new service does not answer before the other nodes have that service, too.
void key_host::refuse_unsupported_requests() {
  parked_.remove_if([this](const pending_request& pending) {
    const auto unsupported = activations_->check_support(pending);
    if (unsupported)
      pending.refuse(caf::make_error(
          service_error::not_handled,
          "either this node has not reached a majority yet, or " + error_sentence(unsupported)));
    return bool{unsupported};
  });
}

}  // namespace bulwark::consensus::keys
