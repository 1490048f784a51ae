// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/service_actor.hpp"

#include <caf/all.hpp>
#include <optional>
#include <typeinfo>
#include <utility>

#include "actor_flags.hpp"
#include "bulwark/actors/actor_as.hpp"
#include "bulwark/actors/child_name.hpp"
#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/handling_scope.hpp"
#include "bulwark/actors/short_turn.hpp"
#include "element_in_hand.hpp"
#include "elements.hpp"
#include "links/packets_taken.hpp"
#include "message_types.hpp"
#include "quiet_logger.hpp"
#include "routing/tallied_message.hpp"
#include "routing/worker_slot.hpp"
#include "traced_turn.hpp"
#include "worker_pool.hpp"

namespace bulwark {

namespace {

unknown_result refuse_unknown(caf::scheduled_actor* self, unknown_message&) {
  const auto& content = std::as_const(*self->current_mailbox_element()).content();
  if (content.size() == 1 && content.match_element<packets_taken>(0)) return caf::message{};
  const auto what =
      static_cast<service_actor*>(self)->label() + " does not understand " + types_text(content);
  complain(what, what + ": none of its handlers accepts that type");
  if (self->current_message_id().is_request()) return caf::make_error(caf::sec::unexpected_message, what);
  return caf::delegated<caf::message>{};  // no answer; caf::drop would send an error to the sender and may
                                          // kill it
}

/// CAF would end the actor for an error that answers an asynchronous message.
void ignore_error(caf::scheduled_actor*, caf::error&) {}

caf::error text_of_exception(caf::scheduled_actor* self, std::exception_ptr& thrown) {
  self->setf(has_thrown_flag);
  return error_of_exception(thrown);
}

}  // namespace

const mailbox_gauge* gauge_of(const caf::actor& whom) noexcept { return actor_as<const mailbox_gauge>(whom); }

[[gnu::hot]] service_actor::service_actor(caf::actor_config& config)
    : mailbox_actor{config}, child_{child_being_started}, is_timed_{!has_virtual_time(home_system())} {
  forget_quiet_logger(home_system());
  set_default_handler(refuse_unknown);
  set_error_handler(ignore_error);
  set_exception_handler(text_of_exception);
}

void service_actor::run_as_system_work() {
  setf(is_system_actor_flag);
  is_timed_ = false;
}

[[gnu::hot]] void service_actor::enqueue(caf::mailbox_element_ptr element, actor_host host) {
  if (!is_tallied(element->mid) || !admit_tallied(*element)) depth_.fetch_add(1, std::memory_order_relaxed);
  // From a scoped_actor, perhaps within a handler: this thread will wait for the answer, not run this actor.
  const bool is_awaited =
      element->mid.is_request() && element->sender && element->sender->get()->getf(is_blocking_flag);
  mailbox_actor::enqueue(std::move(element), host);
  if (is_awaited) worker_pool::expect_long_turn();
}

std::int64_t service_actor::depth() const noexcept {
  const auto* tallying = tallying_.load(std::memory_order_acquire);
  return depth_.load(std::memory_order_relaxed) + (tallying ? tallying->tallied_inside() : 0);
}

[[gnu::hot]] caf::invoke_message_result service_actor::consume(caf::mailbox_element& element) {
  bool well = false;
  if (!is_tallied(element.mid)) return handle(element, true, well);
  const auto mid = std::exchange(element.mid, not_tallied(element.mid));  // handlers may pass it on
  const auto result =
      handle(element, false, well);  // what it throws on fails with the rest, as the actor ends
  if (result == caf::invoke_message_result::skipped)
    element.mid = mid;
  else if (well)
    tally_for_->finish_tallied();
  else
    tally_for_->fail_tallied();
  return result;
}

namespace {

bool is_from_kill_now(const caf::mailbox_element& element) {
  return element.mid.is_urgent_message() && element.content().match_elements<caf::exit_msg>() &&
         element.content().get_as<caf::exit_msg>(0).reason == caf::exit_reason::kill;
}

}  // namespace

[[gnu::hot]] caf::invoke_message_result service_actor::handle(caf::mailbox_element& element, bool counts,
                                                              bool& well) {
  const element_in_hand in_hand{element, keeps_poison_.load(std::memory_order_relaxed)};
  struct count_down {
    std::atomic<std::int64_t>& depth;
    std::atomic<std::uint64_t>& progress;
    watched_handler& watch;
    bool counts;
    ~count_down() {
      watch.leave();
      if (counts) depth.fetch_sub(1, std::memory_order_relaxed);
      step(progress);
    }
    static void step(std::atomic<std::uint64_t>& count) {  // one writer: no need for an atomic increment
      count.store(count.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
    }
  } handled{depth_, progress_, handler_watch_, counts};
  handler_watch_.enter(element, is_timed_);
  count_down::step(progress_);
  const bool may_be_traced =
      element.mid.is_request() && request_tracing::has_begun && !getf(is_system_actor_flag);
  const traced_turn traced{*this, may_be_traced ? errand_of(element.sender, element.mid) : nullptr};
  const handling_scope for_crash_reports{child_.empty() ? name() : child_.c_str(),
                                         first_type(std::as_const(element).content()),
                                         element.mid.is_response()};
  const bool is_kill = is_from_kill_now(element);
  try {
    const auto result = takes(element)              ? caf::invoke_message_result::consumed
                        : element.mid.is_response() ? hear(element)
                                                    : mailbox_actor::consume(element);
    // CAF keeps an actor alive for requests that it sends after quit(), and ignores a kill meanwhile. An
    // actor that retries them would never exit.
    if (getf(is_shutting_down_flag) && (is_kill || getf(is_system_actor_flag))) {
      awaited_responses_.clear();
      multiplexed_responses_.clear();
    }
    well = result != caf::invoke_message_result::skipped;
    if (!well) handled.counts = false;  // it waits on
    if (auto* receipt = well ? in_hand.receipt() : nullptr)
      receipt->handled(receipt->timed() ? clock().now() : instant{});
    return result;
  } catch (...) {
    if (!passes_over(element, std::current_exception())) {
      keep_poison(element, in_hand);
      throw;
    }
    return caf::invoke_message_result::consumed;
  }
}

/// An answer to a request of its own.
caf::invoke_message_result service_actor::hear(caf::mailbox_element& answer) {
  std::string unexpected;
  const auto result = hear_answer(*this, answer, unexpected, [this](caf::mailbox_element& heard) {
    return mailbox_actor::consume(heard);
  });
  if (!unexpected.empty()) {
    const auto what = label() + " asked, and the answer was " + unexpected;
    complain(what,
             what + ": its handler takes another type, so the request has failed (unexpected_response)");
  }
  return result;
}

std::string service_actor::label() const {
  return child_.empty() ? std::string{name()} + " " + std::to_string(id()) : '"' + child_ + '"';
}

void service_actor::pass_over_failures(failure_filter filter) {
  filter_.store(std::make_shared<const failure_filter>(std::move(filter)));
}

bool service_actor::passes_over(caf::mailbox_element& element, const std::exception_ptr& thrown) {
  const auto filter = filter_.load();
  if (!filter) return false;
  auto problem = error_of_exception(thrown);
  if (!(*filter)(describe_exit(problem))) return false;
  refuse(element, std::move(problem));
  return true;
}

// -- what it tells a router -----------------------------------------------------------------------

namespace {

/// The message that this thread brings to an actor as a tallied one.
struct tallied_pass {
  const service_actor* to;
  const caf::mailbox_element* element;  ///< null once it has come
  tallied_pass* outer;
};

constinit thread_local tallied_pass* open_pass = nullptr;

}  // namespace

bool service_actor::keep_tally(std::shared_ptr<worker_slot> slot) {
  if (keeps_tally_.exchange(true)) return false;
  tally_for_ = std::move(slot);  // read when a message of the slot comes, which is later
  tallying_.store(tally_for_.get(), std::memory_order_release);
  return true;
}

bool service_actor::enqueue_tallied(caf::mailbox_element_ptr element, actor_host host) {
  tallied_pass pass{this, element.get(), open_pass};
  struct close_pass {
    tallied_pass* outer;
    ~close_pass() { open_pass = outer; }
  } at_last{std::exchange(open_pass, &pass)};
  element->mid = as_tallied(element->mid);
  enqueue(std::move(element), host);
  return pass.element == nullptr;
}

bool service_actor::admit_tallied(caf::mailbox_element& element) {
  if (open_pass && open_pass->to == this && open_pass->element == &element) {
    open_pass->element = nullptr;
    return true;
  }
  element.mid = not_tallied(element.mid);
  return false;
}

// -- its end (what it leaves is in service_actor_mail.cpp) -----------------------------------------

/// CAF calls on_exit() outside of what it catches exceptions from, at the latest when it was thrown from
/// once.
[[gnu::hot]] caf::resumable::resume_result service_actor::resume(actor_host host, std::size_t throughput) {
  try {
    return mailbox_actor::resume(host, throughput);
  } catch (...) {
    complain_of_throw("the exit handler of " + label(), std::current_exception());
    if (!getf(is_shutting_down_flag)) fail_state_ = error_of_exception(std::current_exception());
    bhvr_stack_.clear();
    bhvr_stack_.cleanup();
    cleanup(std::move(fail_state_), actor_host{context()});
    return caf::resumable::done;
  }
}

[[gnu::hot]] bool service_actor::cleanup(caf::error&& reason, actor_host host) {
  if (!ending_.exchange(true)) {
    if (const auto last_will = will_.exchange(nullptr)) last_will->heir(*this, reason);
    if (const auto poison = std::exchange(failed_on_, nullptr)) refuse(*poison, reason);  // nobody took it
  }
  // Who hears of this end is best run by this thread, at once. Without a host, somebody let go of the last
  // handle and may go on for long.
  std::optional<short_turn> last_one;
  if (host) last_one.emplace();
  return mailbox_actor::cleanup(std::move(reason), host);
}

}  // namespace bulwark
