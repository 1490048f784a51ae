// SPDX-License-Identifier: BSD-3-Clause
#include "received_calls.hpp"

#include <algorithm>

#include "bulwark/actors/messages.hpp"

namespace bulwark::consensus::keys {

std::vector<pending_ptr> received_calls::unpack(letter request, const key_batches::call_batch& batch) {
  constexpr duration sender_idle_time = std::chrono::minutes{1};
  if (batch.fingerprint != fingerprint_ || !batch.sender) {
    answer_letter(request, caf::make_message(caf::make_error(service_error::not_handled)));
    return {};
  }
  const auto now = host_.clock().now();
  auto sender = std::ranges::find(senders_, batch.sender, &sending_host::handle);
  if (sender == senders_.end()) {
    flush();
    senders_.remove_if([&](const sending_host& known) {
      return known.open_batches == 0 && now - known.used_at > sender_idle_time;
    });
    sender = senders_.insert(senders_.end(), {batch.sender});
  }
  sender->handle = batch.sender;  // An equal handle from an earlier connection no longer works.
  sender->used_at = now;
  sender->is_local = !batch.local_messages.empty();
  const auto opened =
      std::make_shared<received_batch>(received_batch{*this, *sender, std::move(request), now});

  std::vector<pending_ptr> calls;
  std::vector<std::uint64_t> unreadable;
  auto local = batch.local_messages.begin();
  for (wire_reader in{batch.calls}; in.good() && in.left() > 0; ++opened->unanswered) {
    const auto number = in.take<std::uint64_t>();
    auto key = in.take<std::string>();
    request_context context{now + duration{in.take<std::uint64_t>()}, batch.sender.address()};
    in.read(context.trace.trace_high, context.trace.trace_low, context.trace.span);
    context.trace.is_sampled = in.take_flag();
    if (context.trace && !request_tracing::has_begun) request_tracing::has_begun = true;
    key_control::turn_id caller;
    in.read(caller.service, caller.key, caller.number);
    auto content = local != batch.local_messages.end() ? *local++ : codec_.take(in);
    if (!content) {
      unreadable.push_back(number);
      continue;
    }
    auto& call = *calls.emplace_back(
        std::make_unique<pending_request>(std::move(key), letter{.content = *std::move(content)}));
    call.is_forwarded = true;
    call.batch = opened;
    call.number_in_batch = number;
    call.caller = std::move(caller);
    call.above = std::make_shared<const request_context>(std::move(context));
  }
  if (opened->unanswered == 0) {
    answer_letter(opened->request, caf::make_message(key_batches::answer_batch{}));
  } else {
    ++sender->open_batches;
  }
  for (const auto number : unreadable)
    answer(*opened, number,
           {caf::make_message(caf::make_error(caf::sec::unexpected_message,
                                              std::string{"the key's node cannot decode the message"}))},
           false);
  return calls;
}

void received_calls::answer(received_batch& batch, std::uint64_t number, const key_answer& reply,
                            bool is_refusal) {
  constexpr duration carrier_age_max = std::chrono::seconds{1};
  auto& sender = batch.sender;
  wire_writer{sender.unsent.answers}.write(number, std::uint8_t{is_refusal}, reply.schema);
  if (sender.is_local) {
    sender.unsent.local_messages.push_back(reply.content);
  } else {
    for (auto content = reply.content; const auto problem = codec_.append(sender.unsent.answers, content);)
      content = caf::make_message(problem);
  }
  has_unsent_ = true;
  if (--batch.unanswered == 0) {
    // An old batch may have timed out, so its answer must not carry those of other batches.
    const bool is_old = host_.clock().now() - batch.arrival > carrier_age_max;
    if (is_old) send_answers(sender);
    --sender.open_batches;
    sender.finished.push_back(std::move(batch.request));
    if (is_old) send_answers(sender);
  }
  if (sender.unsent.answers.size() >= key_batches::batch_bytes) send_answers(sender);
}

void received_calls::flush() {
  if (!std::exchange(has_unsent_, false)) return;
  for (auto& sender : senders_) send_answers(sender);
}

void received_calls::send_answers(sending_host& sender) {
  for (const auto& request : std::exchange(sender.finished, {}))
    answer_letter(request, caf::make_message(std::exchange(sender.unsent, {})));
  if (!sender.unsent.answers.empty()) caf::anon_send(sender.handle, std::exchange(sender.unsent, {}));
}

}  // namespace bulwark::consensus::keys
