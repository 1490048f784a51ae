// SPDX-License-Identifier: BSD-3-Clause
// What waits at a router for a worker that has room.
#include <algorithm>
#include <span>
#include <utility>

#include "bulwark/actors/compat.hpp"
#include "router_hub.hpp"

namespace bulwark {

/// Who waits goes first. But what workers have lost, in front of the line, may have to wait for one that is
/// full while others have room: if nothing else waits, a new message comes right behind those that can go.
bool router_hub::may_go_at_once(decision& lock) {
  const auto only_lost_ones_wait = [this] { return line_.empty() || line_.last()->number != 0; };
  if (!only_lost_ones_wait()) return false;
  lock.unlock();
  pump();
  lock.lock();
  return only_lost_ones_wait();
}

/// Nobody takes it now.
void router_hub::submit_in_vain(waiting_message one, routing_table::verdict why, instant when,
                                decision& lock) {
  aftermath after;
  if (closed_)
    turn_away(std::move(one), caf::make_error(caf::sec::request_receiver_down), after);
  else if (pending_.full())
    turn_away(std::move(one), caf::error{service_error::overloaded}, after);
  else
    wait_or_refuse(std::move(one), why, when, after);
  lock.unlock();
  settle(std::move(after));
  pump();  // somebody may have finished between the choice and the wait
}

void router_hub::wait_or_refuse(waiting_message one, routing_table::verdict why, instant when,
                                aftermath& after) {
  if (when == instant{}) when = now();
  auto out = line_.offer(std::move(one), one.rank, when);
  if (!line_.empty()) {
    signals_->waiting.store(true);
    arm(when + options_.rules.bounds.waiting_limit);
  }
  if (!out) return;
  const bool nobody = why == routing_table::verdict::no_worker;
  turn_away(std::move(*out), caf::error{nobody ? service_error::no_worker : service_error::overloaded},
            after);
}

void router_hub::pump() {
  thread_local const router_hub* pumping = nullptr;
  if (pumping == this || !signals_->waiting.load()) return;  // a message that fails at once gets here again
  struct restore {
    const router_hub*& what;
    const router_hub* old;
    ~restore() { what = old; }
  } guard{pumping, std::exchange(pumping, this)};
  for (;;) {
    std::optional<handoff> out;
    {
      const decision lock{*this};
      signals_->waiting.store(!line_.empty());
      if (line_.empty()) return;
      out = next_in_line();
    }
    if (!out) return;
    deliver(std::move(*out), nullptr);
  }
}

std::optional<router_hub::handoff> router_hub::next_in_line() {
  using choice = waiting_line<waiting_message>::choice;
  const auto when = now();
  routing_table::placement to;
  std::span<const worker_id> lost_by;
  auto next = line_.take_if([&](const waiting_message& one) {
    const auto* again = one.number == 0 ? nullptr : pending_.find(one.number);
    const auto before = std::exchange(lost_by, again ? again->vain.workers() : std::span<const worker_id>{});
    // Where one worker lost many, what holds for the first holds for all.
    if (to.what == routing_table::verdict::others_full && std::ranges::equal(lost_by, before))
      return choice::pass_over;
    to = table_.place(chooser_, {ticket_++, one.key}, when, lost_by);
    if (to.what == routing_table::verdict::placed) return choice::take;
    return to.what == routing_table::verdict::others_full ? choice::pass_over : choice::stop;
  });
  if (!next) return std::nullopt;
  return prepare(std::move(*next), static_cast<worker_slot&>(*to.meter), when);
}

}  // namespace bulwark
