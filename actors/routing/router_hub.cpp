// SPDX-License-Identifier: BSD-3-Clause
#include "router_hub.hpp"

#include "brought_message.hpp"
#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "router_control.hpp"
#include "runtime/element_in_hand.hpp"

namespace bulwark {

void requester::answer(caf::mailbox_element_ptr response, actor_host host) {
  if (!actor) return;
  if (stages.empty() || response->content().match_elements<caf::error>()) {
    response->mid = mid.response_id();
    return hand_on(actor, std::move(response), host);
  }
  const auto next = std::move(stages.back());
  stages.pop_back();
  next->enqueue(new_element(std::move(actor), mid, take_content(*response), std::move(stages)), host);
}

void requester::fail(const caf::error& problem, const caf::strong_actor_ptr& by) {
  if (actor) send_error(actor, mid, problem, by);
}

router_hub::router_hub(caf::actor_system& system, router_options options)
    : system_{system},
      options_{std::move(options)},
      keeps_{options_.delivery == delivery_mode::at_least_once},
      table_{options_.rules},
      chooser_{make_chooser(options_.policy)},
      kind_{options_.policy.kind},
      line_{options_.rules.bounds},
      pending_{static_cast<std::uint32_t>(random_bits())} {
  const auto& bounds = options_.rules.bounds;
  signals_->judges = options_.rules.ejection.failures > 0;
  signals_->bounded = bounds.per_worker > 0 || bounds.in_flight > 0;
  passes_ = !keeps_ && !signals_->bounded && !options_.key_of && !options_.rank_of;
  signals_->takes_time = chooser_.wants_latency() || options_.rules.slow_start.window > duration::zero();
}

caf::actor router_hub::control() {
  std::lock_guard lock{mutex_};
  return control_or_new();
}

/// The router must not keep it alive: CAF keeps a router that other nodes know until the end of the actor
/// system, when it is too late for an actor with a mailbox to end.
caf::actor router_hub::control_or_new() {
  auto control = caf::actor_cast<caf::actor>(control_);
  if (!control && !closed_) {
    control = spawn_router_control(system_, shared_from_this());
    control_ = control.address();
  }
  return control;
}

requester router_hub::asker_of(std::uint64_t number) {
  const std::lock_guard lock{mutex_};
  const auto* found = pending_.find(number);
  return found ? found->whom : requester{};
}

// -- a message comes ------------------------------------------------------------------------------

void router_hub::classify(waiting_message& one) const {
  auto& element = one.element;
  one.rank = element->mid.is_urgent_message() ? 2 : 1;
  if (!options_.key_of && !options_.rank_of) return;
  auto content = take_content(*element);
  contain("key_of or rank_of of a router", [&] {
    if (options_.key_of) one.key = options_.key_of(content);
    if (options_.rank_of) one.rank = options_.rank_of(content);
  });
  element = with_content(*element, std::move(content));
}

/// From time to time somebody has to look at what others sent to the workers.
bool router_hub::pass(caf::mailbox_element_ptr& element, actor_host host) {
  auto* const way = row_.choose();
  const auto number = way ? way->enter() : 0;
  if (number == 0) return false;
  if (number % routing_table::choices_per_look == 0) {
    const decision lock{*this};
    table_.look_at_mailboxes();
    arranged_.reset();
  }
  way->bring(std::move(element), host);
  return true;
}

/// What senders may do without the lock follows from what was decided under it.
void router_hub::arrange_row() {
  bool open = passes_ && kind_ == routing_kind::p2c && !closed_ && line_.empty() && !signals_->takes_time;
  if (open && arranged_ != table_.version()) {
    in_row_.clear();
    for (std::size_t place = 0; place < table_.count(); ++place) {
      auto& slot = static_cast<worker_slot&>(table_.meter(place));
      auto& way = slot.way_in();
      way.weight.store(table_.weight(place), std::memory_order_relaxed);
      way.foreign.store(table_.foreign(place), std::memory_order_relaxed);
      if (slot.tallies()) in_row_.push_back(&way);
    }
    if (in_row_.size() < table_.count()) in_row_.clear();
    row_.show(in_row_);
    arranged_ = table_.version();
  }
  open = open && !in_row_.empty();
  if (open != row_.is_open()) row_.open(open);
}

void router_hub::submit(caf::mailbox_element_ptr element, actor_host host) {
  if (row_.is_open() && !element->mid.is_request() && pass(element, host)) return;
  waiting_message one{std::move(element)};
  classify(one);
  const bool needs_time = one.element->mid.is_request() || keeps_ || signals_->takes_time.load();
  const auto when = needs_time ? now() : instant{};
  decision lock{*this};
  const bool at_once = line_.empty() || may_go_at_once(lock);
  if (kind_ && is_fan_out(*kind_) && !closed_) {
    lock.unlock();
    return submit_to_all(std::move(one), host);
  }
  ++submitted_;
  auto why = routing_table::verdict::full;
  if (at_once && !closed_ && !pending_.full()) {
    const auto to = table_.place(chooser_, {ticket_++, one.key}, when);
    if (to.what == routing_table::verdict::placed) {
      auto out = prepare(std::move(one), static_cast<worker_slot&>(*to.meter), when);
      lock.unlock();
      return deliver(std::move(out), host);
    }
    why = to.what;
  }
  submit_in_vain(std::move(one), why, when, lock);
}

/// A worker handles messages in turns of its own: what is answered while it is being brought was refused.
void router_hub::deliver(handoff&& out, actor_host host) {
  if (out.tallied) return out.tallied->way_in().bring(std::move(out.element), host);
  if (!keeps_) return hand_on(out.to, std::move(out.element), host);
  const brought_message this_one{*this, out.element->mid};
  out.to->enqueue(std::move(out.element), host);
}

/// Makes the message one of which it is known when it is finished.
router_hub::handoff router_hub::prepare(waiting_message&& one, worker_slot& slot, instant when) {
  if (one.number != 0) {  // once more
    slot.ask();
    handoff out{slot.worker, nullptr};
    auto& again = *pending_.find(one.number);
    again.slot = slot.shared_from_this();
    again.sent_at = when;
    again.deadline = when + options_.answer_limit;
    ++again.attempts;
    again.vain.try_again(when);
    arm(again.deadline);
    out.element = new_element(caf::actor_cast<caf::strong_actor_ptr>(self_),
                              id_of(one.number, again.attempts, again.whom.mid), again.kept);
    return out;
  }
  auto& element = *one.element;
  const bool asks = element.mid.is_request();
  if (!asks && !keeps_ && slot.tells_when_done)
    return count_async(std::move(one.element), slot, chooser_.wants_latency() ? when : instant{});
  slot.ask();
  if (when == instant{}) when = now();
  pending_answer answer{
      slot.shared_from_this(), {nullptr, element.mid, {}}, when, when + options_.answer_limit};
  answer.key = one.key;
  auto its_errand = errand_of(element.sender, element.mid);
  if (asks) answer.whom = {std::move(element.sender), element.mid, take_stages(element)};
  if (keeps_) answer.kept = take_content(element);
  arm(answer.deadline);
  const auto like = element.mid;
  auto self = caf::actor_cast<caf::strong_actor_ptr>(self_);
  handoff out{slot.worker, nullptr};
  auto kept = answer.kept;
  const auto number = pending_.put(std::move(answer));
  const auto id = id_of(number, 1, like);
  if (its_errand) pending_.find(number)->note = {self_, id, std::move(its_errand)};
  if (keeps_) {
    out.element = new_element(std::move(self), id, std::move(kept));
  } else {
    element.mid = id;
    element.sender = std::move(self);
    take_stages(element);
    out.element = std::move(one.element);
  }
  return out;
}

router_hub::handoff router_hub::count_async(caf::mailbox_element_ptr&& element, worker_slot& slot,
                                            instant sent_at) {
  if (sent_at == instant{} && slot.tallies()) {
    slot.tally();
    return {{}, std::move(element), &slot};
  }
  slot.ask();
  return {slot.worker, with_receipt(std::move(element), slot, sent_at)};
}

/// Attempts are told apart, so that what comes late from a worker that ended is not taken for an answer of
/// its successor.
caf::message_id router_hub::id_of(std::uint64_t number, std::uint64_t attempt, caf::message_id like) const {
  constexpr auto bits = pending_table<pending_answer>::number_bits;
  return caf::message_id{(attempt % attempts_apart << bits) | number}.with_category(like.category());
}

void router_hub::turn_away(waiting_message one, caf::error problem, aftermath& after) {
  requester whom;
  if (one.number != 0) {
    ++given_up_;
    whom = std::move(pending_.take(one.number)->whom);
  } else {
    ++rejected_;
  }
  after.refusals.push_back({std::move(one), std::move(whom), std::move(problem)});
}

void router_hub::settle(aftermath after) {
  news_.tell();
  for (auto& [message, whom, problem] : after.refusals) {
    if (message.element)
      refuse(*message.element, std::move(problem));
    else
      whom.fail(problem);
  }
  for (auto& [copy, problem] : after.from_groups) settle_group(copy, nullptr, &problem, nullptr);
  for (const auto& slot : after.failed) {
    slot->follow_up(false);
    slot->release();
  }
}

}  // namespace bulwark
