// SPDX-License-Identifier: BSD-3-Clause
#include "forwarded_calls.hpp"

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/consensus/cluster_version.hpp"

namespace bulwark::consensus::keys {

namespace {

constexpr duration greeting_period = std::chrono::seconds{1}, channel_idle_time = std::chrono::minutes{1};
constexpr duration sweep_period = std::chrono::milliseconds{100};

}  // namespace

void forwarded_calls::send_alone(pending_ptr pending, const caf::actor& receiver) {
  const auto call =
      ask(receiver, timeout_,
          key_call{pending->key, pending->envelope.content, pending->caller, pending->trip.is_relayed});
  const asking context{&host_, pending->deadline, {}, pending->timeline.trace};
  open_.emplace_hint(open_.end(), ++last_number_, std::move(pending));
  call.start(context, [this, number = last_number_](caf::expected<key_answer> reply) {
    finish(number, std::move(reply));
  });
}

void forwarded_calls::send(pending_ptr pending, const caf::actor& receiver, std::uint32_t partition) {
  const auto now = pending->trip.began;
  if (now >= pending->deadline)
    return on_returned_(std::move(pending), caf::make_error(service_error::expired));
  const channel_id id{receiver.id(), partition};
  auto& way = channels_[id];
  if (!way.receiver) way.receiver = receiver;
  way.used_at = now;
  way.unsent.shard = shard_of(pending->key);
  const bool is_local = pending->trip.node == node_;
  if (!is_local && !way.takes_batches) {
    if (!way.numbers.empty() || (now >= way.next_greeting && is_upgrade_finalized())) send_batch(id, way);
    return send_alone(std::move(pending), receiver);
  }

  auto& calls = way.unsent.calls;
  const auto size_before = calls.size();
  const auto& trace = pending->timeline.trace;
  const auto& caller = pending->caller;
  wire_writer{calls}.write(++last_number_, pending->key,
                           static_cast<std::uint64_t>(std::min(timeout_, pending->deadline - now).count()),
                           trace.trace_high, trace.trace_low, trace.span, std::uint8_t{trace.is_sampled},
                           caller.service, caller.key, caller.number);
  if (is_local) {
    way.unsent.local_messages.push_back(pending->envelope.content);
  } else if (auto problem = codec_.append(calls, pending->envelope.content)) {
    calls.resize(size_before);
    return on_returned_(std::move(pending), std::move(problem));
  }
  way.numbers.push_back(last_number_);
  open_.emplace_hint(open_.end(), last_number_, std::move(pending));
  has_unsent_ = true;
  if (calls.size() >= key_batches::batch_bytes) send_batch(id, way);
}

void forwarded_calls::flush() {
  if (!std::exchange(has_unsent_, false)) return;
  for (auto& [id, way] : channels_)
    if (!way.numbers.empty()) send_batch(id, way);
}

void forwarded_calls::send_batch(channel_id id, channel& way) {
  way.next_greeting = way.used_at + greeting_period;
  const auto set_support = [this, id](bool takes_batches) {
    if (const auto found = channels_.find(id); found != channels_.end())
      found->second.takes_batches = takes_batches;
  };
  way.unsent.sender = caf::actor_cast<caf::actor>(&host_);
  way.unsent.fingerprint = fingerprint_;
  host_.request(way.receiver, timeout_, std::exchange(way.unsent, {}))
      .then(
          [this, set_support](const key_batches::answer_batch& batch) {
            set_support(true);
            take(batch);
          },
          [this, set_support, numbers = std::exchange(way.numbers, {})](const caf::error& cause) {
            set_support(false);
            for (const auto number : numbers) finish(number, cause);
          });
}

void forwarded_calls::take(const key_batches::answer_batch& batch) {
  auto local = batch.local_messages.begin();
  for (wire_reader in{batch.answers}; in.good() && in.left() > 0;) {
    const auto number = in.take<std::uint64_t>();
    const bool is_refusal = in.take_flag();
    key_answer reply{.schema = in.take<std::string>()};
    auto content = local != batch.local_messages.end() ? *local++ : codec_.take(in);
    if (!content) {
      finish(number,
             caf::make_error(caf::sec::unexpected_response, std::string{"the answer cannot be decoded"}));
    } else if (is_refusal && content->match_elements<caf::error>()) {
      finish(number, content->get_as<caf::error>(0));
    } else {
      reply.content = *std::move(content);
      finish(number, std::move(reply));
    }
  }
}

void forwarded_calls::finish(std::uint64_t number, caf::expected<key_answer> reply) {
  if (const auto found = open_.extract(number)) on_returned_(std::move(found.mapped()), std::move(reply));
}

void forwarded_calls::tick(const std::function<bool(const pending_request&)>& is_lost) {
  const auto now = host_.clock().now();
  if (now < next_sweep_) return;
  next_sweep_ = now + sweep_period;
  for (auto next = open_.begin(); next != open_.end();) {
    const auto& [number, pending] = *next++;
    if (now >= std::min(pending->deadline, pending->trip.began + timeout_)) {
      finish(number, caf::make_error(caf::sec::request_timeout));
    } else if (is_lost(*pending)) {
      finish(number, caf::make_error(caf::sec::request_receiver_down));
    }
  }
  std::erase_if(channels_, [&](const auto& entry) { return now - entry.second.used_at > channel_idle_time; });
}

void forwarded_calls::abandon() {
  for (const auto& [id, way] : channels_)
    for (const auto number : way.numbers)
      if (const auto unsent = open_.extract(number))
        unsent.mapped()->refuse(caf::make_error(service_error::not_handled));
  for (const auto& [number, pending] : open_)
    pending->refuse(caf::make_error(caf::sec::request_receiver_down));
}

}  // namespace bulwark::consensus::keys
