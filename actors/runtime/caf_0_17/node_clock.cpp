// SPDX-License-Identifier: BSD-3-Clause
#include "node_clock.hpp"

#include <algorithm>
#include <caf/all.hpp>
#include <optional>
#include <utility>

#include "runtime/actor_flags.hpp"
#include "runtime/worker_pool.hpp"

namespace bulwark {

namespace {

caf::mailbox_element_ptr timeout_message(caf::abstract_actor& self, caf::atom_value type, std::uint64_t id) {
  return caf::make_mailbox_element(self.ctrl(), caf::make_message_id(), {}, caf::timeout_msg{type, id});
}

/// Only live system actors qualify. Other actors may run arbitrary code in enqueue(), and so may a terminated
/// actor when it is released.
bool has_fast_enqueue(const caf::strong_actor_ptr& receiver) {
  return receiver && receiver->get()->getf(is_system_actor_flag) &&
         !receiver->get()->getf(caf::abstract_actor::is_terminated_flag);
}

}  // namespace

void node_clock::run() {
  serve_until_stopped([this] {
    std::optional<worker_pool::gathering> batch;
    while (const auto due = take_due()) {
      if (!has_fast_enqueue(due.mapped().receiver))
        batch.reset();
      else if (!batch)
        batch.emplace();
      deliver(due.mapped());
    }
  });
}

node_clock::timers::node_type node_clock::take_due() {
  const auto current_time = now();
  const std::lock_guard guard{mutex_};
  if (timers_.empty() || timers_.begin()->first > current_time) return {};
  if (const auto& key = timers_.begin()->second.key) timeouts_.erase(*key);
  return timers_.extract(timers_.begin());
}

void node_clock::deliver(clock_timer& timer) {
  if (!timer.message)
    timer.message = caf::make_mailbox_element(timer.receiver, caf::make_message_id(*timer.key->id), {},
                                              caf::make_error(caf::sec::request_timeout));
  if (timer.receiver)
    timer.receiver->enqueue(std::move(timer.message), nullptr);
  else if (timer.group)
    timer.group.get()->enqueue(timer.message->sender, timer.message->mid,
                               timer.message->move_content_to_message(), nullptr);
}

void node_clock::add(time_point when, clock_timer timer) {
  timers::node_type replaced;
  const std::lock_guard guard{mutex_};
  if (stopping_) return;
  const auto added = insert(when, std::move(timer));
  if (const auto& key = added->second.key) {
    const auto [known, is_new] = timeouts_.try_emplace(*key, added);
    if (!is_new) replaced = timers_.extract(std::exchange(known->second, added));
  }
}

void node_clock::cancel(const timeout_key& key) {
  timers::node_type cancelled;
  const std::lock_guard guard{mutex_};
  if (const auto known = timeouts_.extract(key)) cancelled = timers_.extract(known.mapped());
}

void node_clock::set_timeout(time_point when, caf::abstract_actor& self, const timeout_key& key,
                             caf::mailbox_element_ptr message) {
  if (!self.getf(has_set_timeouts_flag)) self.setf(has_set_timeouts_flag);
  add(when, {.receiver = self.ctrl(), .message = std::move(message), .key = key});
}

void node_clock::set_ordinary_timeout(time_point when, caf::abstract_actor* self, caf::atom_value type,
                                      std::uint64_t id) {
  set_timeout(when, *self, {self->id(), type}, timeout_message(*self, type, id));
}

void node_clock::set_multi_timeout(time_point when, caf::abstract_actor* self, caf::atom_value type,
                                   std::uint64_t id) {
  set_timeout(when, *self, {self->id(), type, id}, timeout_message(*self, type, id));
}

void node_clock::set_request_timeout(time_point when, caf::abstract_actor* self, caf::message_id id) {
  set_timeout(when, *self, {self->id(), {}, id.integer_value()}, nullptr);
}

void node_clock::cancel_ordinary_timeout(caf::abstract_actor* self, caf::atom_value type) {
  cancel({self->id(), type});
}

void node_clock::cancel_request_timeout(caf::abstract_actor* self, caf::message_id id) {
  cancel({self->id(), {}, id.integer_value()});
}

[[gnu::hot]] void node_clock::cancel_timeouts(caf::abstract_actor* self) {
  if (!self->getf(has_set_timeouts_flag)) return;
  timers cancelled;
  const std::lock_guard guard{mutex_};
  auto entry = timeouts_.lower_bound({self->id()});
  for (; entry != timeouts_.end() && entry->first.actor == self->id(); entry = timeouts_.erase(entry))
    cancelled.insert(timers_.extract(entry->second));
}

void node_clock::schedule_message(time_point when, caf::strong_actor_ptr receiver,
                                  caf::mailbox_element_ptr content) {
  add(when, {.receiver = std::move(receiver), .message = std::move(content)});
}

void node_clock::schedule_message(time_point when, caf::group target, caf::strong_actor_ptr sender,
                                  caf::message content) {
  add(when, {.message =
                 caf::make_mailbox_element(std::move(sender), caf::make_message_id(), {}, std::move(content)),
             .group = std::move(target)});
}

void node_clock::cancel_all() {
  timers cancelled;
  const std::lock_guard guard{mutex_};
  timeouts_.clear();
  cancelled.swap(timers_);
}

}  // namespace bulwark
