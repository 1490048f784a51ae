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

/// Other actors may run any code as they get a message, and so may one that has ended as it is let go.
bool is_quickly_served(const caf::strong_actor_ptr& receiver) {
  return receiver && receiver->get()->getf(is_system_actor_flag) &&
         !receiver->get()->getf(caf::abstract_actor::is_terminated_flag);
}

}  // namespace

void node_clock::run() {
  serve_until_stopped([this] {
    std::optional<worker_pool::gathering> ticks;
    while (const auto due = take_due()) {
      if (!is_quickly_served(due.mapped().receiver))
        ticks.reset();
      else if (!ticks)
        ticks.emplace();
      deliver(due.mapped());
    }
  });
}

node_clock::timers::node_type node_clock::take_due() {
  const auto present = now();
  const std::lock_guard guard{mutex_};
  if (timers_.empty() || timers_.begin()->first > present) return {};
  if (const auto& key = timers_.begin()->second.key) timeouts_.erase(*key);
  return timers_.extract(timers_.begin());
}

void node_clock::deliver(clock_timer& what) {
  if (!what.message)
    what.message = caf::make_mailbox_element(what.receiver, caf::make_message_id(*what.key->id), {},
                                             caf::make_error(caf::sec::request_timeout));
  if (what.receiver)
    what.receiver->enqueue(std::move(what.message), nullptr);
  else if (what.group)
    what.group.get()->enqueue(what.message->sender, what.message->mid,
                              what.message->move_content_to_message(), nullptr);
}

void node_clock::add(time_point when, clock_timer what) {
  timers::node_type replaced;
  const std::lock_guard guard{mutex_};
  if (stops_) return;
  const auto added = insert(when, std::move(what));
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
  auto its = timeouts_.lower_bound({self->id()});
  for (; its != timeouts_.end() && its->first.actor == self->id(); its = timeouts_.erase(its))
    cancelled.insert(timers_.extract(its->second));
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
