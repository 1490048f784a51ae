// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/request_outcome.hpp"
#include "bulwark/supervision/keyed_letter.hpp"
#include "key_host.hpp"

// Takes the messages for keys to the hosts of those keys.
namespace bulwark::consensus::keys {

namespace {

/// The pause between two lookups of the shard owners. It grows with the number of requests that the last
/// lookup rerouted.
constexpr duration view_pause = std::chrono::milliseconds{10};
constexpr duration view_pause_per_request = std::chrono::microseconds{10};
caf::message unwrap(key_answer answer) {
  if (answer.schema.empty() || !answer.content.match_elements<once::kept_answer>())
    return std::move(answer.content);
  auto kept = answer.content.get_as<once::kept_answer>(0);
  if (const auto schema = learn_schema(answer.schema)) kept.value.schema = schema->fingerprint();
  return caf::make_message(std::move(kept));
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
                    .caller = call.caller});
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
  if (is_overloaded(partition) && !pending.passes_lock())
    return pending.refuse(caf::make_error(service_error::overloaded));
  pending.above = errand_of(pending.envelope.sender, pending.envelope.id);
  for (const auto* context = pending.above.get(); context && pending.caller.number == 0;
       context = context->above.get())
    if (context->keyed_turn)
      pending.caller = *static_cast<const key_control::turn_id*>(context->keyed_turn.get());
  pending.start_by = std::min(clock().now() + options_.patience, deadline_of(pending));
  pending.quota = waiting_[partition];
  if (pending.above) pending.timeline.trace = pending.above->trace;
  route(std::move(pending));
}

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
  if (owns(shard) && activations_->accepts(pending, shard)) {
    activations_->admit(std::move(pending), owner.token);
    if (activations_->needs_exchange()) flush_soon();
  } else if (scope_.partition && scope_.hosts->is_handing_over(owner.node, *scope_.partition)) {
    // The previous leader keeps a shard until the handlers in it have finished.
    send_call(std::move(pending), owner.node, scope_.hosts->find(owner.node, *scope_.partition));
  } else if (owner.host == 0 && !pending.is_forwarded && partition_count() > 0) {
    route_to_partition(std::move(pending), shard);
  } else if (pending.is_forwarded || owner.host == 0 || owner.node == node_context_.node) {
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
  if (!host) unreachable_partitions_.set(partition);
  if (!unreachable_partitions_[partition]) return send_call(std::move(pending), leader, host);
  pending.timeline.enter("wait", "for a leader of the key's partition");
  wait_for_view(std::move(pending));
}

void key_host::forward(pending_request pending, std::uint32_t node) {
  // Such a request must not be forwarded to a node that cannot decode it.
  if (auto unsupported = activations_->check_support(pending)) return pending.refuse(std::move(unsupported));
  const auto host = host_on_(node);
  if (!host) unreachable_nodes_.insert(node);
  if (unreachable_nodes_.contains(node)) {
    pending.timeline.enter("wait", "is unreachable, and its lease on the key has not expired yet", node);
    return wait_for_view(std::move(pending));
  }
  send_call(std::move(pending), node, *host);
}

void key_host::send_call(pending_request pending, std::uint32_t node, const caf::actor& host) {
  if (!host) return wait_for_view(std::move(pending));
  pending.timeline.enter("forward", "has the key", node);
  const auto call = ask(host, options_.patience + options_.turn_limit + holder_lease,
                        key_call{pending.key, pending.envelope.content, pending.caller});
  const auto position = forwarded_.insert(forwarded_.end(), std::move(pending));
  const asking context{this, deadline_of(*position), {}, position->timeline.trace};
  call.start(context, [this, position](caf::expected<key_answer> reply) {
    auto returned = std::move(*position);
    forwarded_.erase(position);
    if (reply)
      returned.answer(unwrap(std::move(*reply)));
    else if (outcome_of(reply.error()) == request_outcome::not_done)
      wait_for_view(std::move(returned));
    else
      returned.refuse(std::move(reply.error()));
  });
}

/// Handles a request for which one of the two hosts has an outdated view of the key's owner. The host that
/// received the request first retries it.
void key_host::wait_for_view(pending_request pending) {
  if (pending.is_forwarded)
    pending.refuse(caf::make_error(service_error::not_handled));
  else
    parked_.push_back(std::move(pending));
  if (!std::exchange(wants_view_, true))
    bulwark::detail::wait_then(this, view_pause + rerouted_ * view_pause_per_request, [this] {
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
