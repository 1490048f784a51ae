// SPDX-License-Identifier: BSD-3-Clause
#include "request_queue.hpp"

#include <algorithm>
#include <utility>

namespace bulwark::consensus::keys {

namespace {

/// An `abort` overtakes the `acquire` of its attempt, which would then lock the key for nobody.
bool is_cancelled_by(const lock_operation& later, const key_request& queued) {
  if (const auto* offer = queued.as<name_offer>()) return offer->attempt == later.attempt.number;
  const auto* earlier = queued.as<lock_operation>();
  return earlier && !queued.passes_lock() && earlier->attempt.number == later.attempt.number;
}

}  // namespace

key_request* request_queue::offer(key_request_ptr request, const host_context& context) {
  auto position = waiting_.end();
  if (request->as<due_reminder>()) {
    if (std::exchange(has_reminder_, true)) return nullptr;
  } else if (request->as<due_expiry>()) {
    if (!waiting_.empty()) return nullptr;  // The next search finds the key again.
  } else if (request->passes_lock()) {
    if (const auto& operation = *request->as<lock_operation>();
        operation.step == key_control::lock_step::abort || operation.step == key_control::lock_step::withdraw)
      for (const auto& cancelled :
           take_if([&](const key_request& queued) { return is_cancelled_by(operation, queued); }))
        context.effects.reply(*cancelled, host_error{host_error::code::expired});
    position = std::ranges::find_if_not(waiting_, &key_request::passes_lock);
  } else if (const auto refusal = check_length(*request, context)) {
    context.effects.reply(*request, *refusal);
    return nullptr;
  }
  return waiting_.insert(position, std::move(request))->get();
}

std::optional<host_error> request_queue::check_length(const key_request& request,
                                                      const host_context& context) {
  const auto length = waiting_.size();
  if (length >= context.settings.waiting_for_key_max) return host_error{host_error::code::overloaded};
  if (!request.is_new_work && !request.as<lock_operation>()) return std::nullopt;
  if (!admission_ && length < admission_control::overloaded_length_min) return std::nullopt;
  if (!admission_) admission_ = std::make_unique<admission_control>();
  const auto now = context.now();
  // The handler needs some of the time, too.
  const auto limit = std::min(request.worth_lock_until - now, (request.start_by - now) / 4 * 3);
  if (!context.moment.sheds_load || admission_->admits_within(length, limit, now)) return std::nullopt;
  return host_error{host_error::code::shed, "too many requests wait for this key; retry later"};
}

key_request_ptr request_queue::take_first(const host_context& context) {
  auto request = take(waiting_.begin());
  const auto now = context.now();
  // A lock that goes to an attempt which is about to expire is wasted for all who wait behind it.
  const bool is_too_late = now > request->start_by || (now > request->worth_lock_until && !waiting_.empty());
  if (admission_ && !request->passes_lock()) admission_->on_served(is_too_late ? 0 : 1, waiting_.size(), now);
  if (!is_too_late) return request;
  context.effects.reply(*request, host_error{host_error::code::expired});
  return nullptr;
}

key_request_ptr request_queue::take(requests::iterator position) {
  auto request = std::move(*position);
  waiting_.erase(position);
  if (request->as<due_reminder>()) has_reminder_ = false;
  return request;
}

instant request_queue::end_watches(instant time) {
  auto earliest = instant::max();
  for (auto next = watchers_.begin(); next != watchers_.end();) {
    const auto watcher = next++;
    if (const auto until = *(*watcher)->as<finish_watch>()->until; until <= time) {
      waiting_.splice(waiting_.end(), watchers_, watcher);
    } else {
      earliest = std::min(earliest, until);
    }
  }
  return earliest;
}

}  // namespace bulwark::consensus::keys
