// SPDX-License-Identifier: BSD-3-Clause
#include <caf/all.hpp>
#include <caf/detail/default_mailbox.hpp>
#include <caf/detail/mailbox_factory.hpp>
#include <utility>

#include "bulwark/actors/compat.hpp"
#include "element_in_hand.hpp"
#include "runtime/actor_flags.hpp"

namespace bulwark::detail {

namespace {

/// CAF closes a mailbox before on_exit(), which is too early for handing its messages to a successor.
class deferred_close_mailbox final : public caf::detail::default_mailbox {
 public:
  std::size_t close(const caf::error& reason) override {
    return stays_open ? 0 : default_mailbox::close(reason);
  }

  bool stays_open = false;
};

struct deferred_close_factory final : caf::detail::mailbox_factory {
  caf::abstract_mailbox* make(caf::scheduled_actor*) override { return new deferred_close_mailbox; }
  caf::abstract_mailbox* make(caf::blocking_actor*) override { return new deferred_close_mailbox; }
};

caf::actor_config& with_deferred_close(caf::actor_config& config) {
  static auto& factory = *new deferred_close_factory;
  config.mbox_factory = &factory;
  return config;
}

/// Exposes the original content of a message with a receipt to overrides of enqueue(). If the message does
/// not reach the mailbox within this scope, the receipt is destroyed.
class enqueue_scope {
 public:
  explicit enqueue_scope(caf::mailbox_element& element)
      : element_{&element}, wrapper_{unwrap_receipt(element)}, outer_{std::exchange(innermost, this)} {}
  ~enqueue_scope() { innermost = outer_; }
  enqueue_scope(const enqueue_scope&) = delete;
  enqueue_scope& operator=(const enqueue_scope&) = delete;

  static void restore_receipt(caf::mailbox_element& element) {
    if (innermost && innermost->element_ == &element) wrap_again(element, std::move(innermost->wrapper_));
  }

 private:
  static inline constinit thread_local enqueue_scope* innermost = nullptr;

  const caf::mailbox_element* element_;
  caf::message wrapper_;
  enqueue_scope* outer_;
};

}  // namespace

mailbox_actor::mailbox_actor(caf::actor_config& config)
    : caf::event_based_actor{with_deferred_close(config)} {}

bool mailbox_actor::enqueue(caf::mailbox_element_ptr element, caf::scheduler* host) {
  enqueue_scope scope{*element};
  enqueue(std::move(element), actor_host{host});
  return true;
}

void mailbox_actor::enqueue(caf::mailbox_element_ptr element, actor_host host) {
  enqueue_scope::restore_receipt(*element);
  caf::event_based_actor::enqueue(std::move(element), host);
}

// -- message loop -----------------------------------------------------------------------------------------

caf::resumable::resume_result mailbox_actor::resume(caf::scheduler* host, std::size_t throughput) {
  return resume(actor_host{host}, throughput);
}

caf::resumable::resume_result mailbox_actor::resume(actor_host host, std::size_t throughput) {
  context(host);
  if (has_exited_) return done;
  if (!initialized()) begin();
  if (exit_if_done()) return done;
  std::size_t handled = 0;
  while (handled < throughput) {
    auto element = mailbox().pop_front();
    if (!element) {
      if (handled > 0) set_receive_timeout();  // No other thread can run the actor yet.
      if (mailbox().try_block()) return awaiting_message;
    } else if (handle(element)) {
      ++handled;
      if (exit_if_done()) return done;
    }
  }
  set_receive_timeout();
  return mailbox().try_block() ? awaiting_message : resume_later;
}

void mailbox_actor::begin() {
  try {
    initialize();
  } catch (...) {
    auto thrown = std::current_exception();
    quit(call_handler(exception_handler_, this, thrown));
  }
}

bool mailbox_actor::handle(caf::mailbox_element_ptr& element) {
  current_element_ = element.get();
  auto result = caf::invoke_message_result::consumed;
  try {
    result = consume(*element);
  } catch (...) {
    auto thrown = std::current_exception();
    auto problem = call_handler(exception_handler_, this, thrown);
    if (element->mid.is_request()) make_response_promise().deliver(problem);
    quit(std::move(problem));
  }
  if (result == caf::invoke_message_result::skipped) {
    skipped_.push_back(std::move(element));
    return false;
  }
  if (metrics_.mailbox_size) metrics_.mailbox_size->dec();
  if (result == caf::invoke_message_result::dropped) return false;
  bhvr_stack_.cleanup();
  requeue_skipped();
  return true;
}

caf::invoke_message_result mailbox_actor::consume(caf::mailbox_element& element) {
  return caf::event_based_actor::consume(element);
}

void mailbox_actor::requeue_skipped() {
  for (; !skipped_.empty(); skipped_.pop_back()) mailbox().push_front(std::move(skipped_.back()));
}

// -- termination ------------------------------------------------------------------------------------------

bool mailbox_actor::exit_if_done() {
  run_actions();
  if (alive()) return false;
  exit_once();
  bhvr_stack_.cleanup();
  cleanup(std::move(fail_state_), context());
  return true;
}

void mailbox_actor::on_unreachable() {
  exit_once();
  cleanup(caf::make_error(caf::exit_reason::unreachable), nullptr);
}

/// Runs CAF's exit sequence, which finishes with on_exit(), but leaves the mailbox open.
void mailbox_actor::exit_once() {
  if (std::exchange(has_exited_, true)) return;
  static_cast<deferred_close_mailbox&>(mailbox()).stays_open = true;
  caf::event_based_actor::on_cleanup(fail_state_);
}

bool mailbox_actor::cleanup(caf::error&& reason, actor_host host) {
  setf(takes_no_mail_flag);  // CAF rejects the queued requests before the mailbox counts as closed.
  static_cast<deferred_close_mailbox&>(mailbox()).stays_open = false;
  if (!mailbox().closed()) {
    requeue_skipped();
    mailbox().close(reason);
  }
  skipped_.clear();
  return caf::abstract_actor::cleanup(std::move(reason), host);
}

/// This only has an effect if CAF terminates the actor from outside, as it does with actors that are still
/// queued when the scheduler stops.
void mailbox_actor::on_cleanup(const caf::error& reason) {
  if (!std::exchange(has_exited_, true)) caf::event_based_actor::on_cleanup(reason);
}

/// The mailbox stays open, because closing it would reject newly arrived requests under the caller's locks.
std::vector<caf::mailbox_element_ptr> mailbox_actor::take_mail(bool (*is_wanted)(const caf::mailbox_element&),
                                                               bool is_final) {
  if (is_final) setf(takes_no_mail_flag);
  auto queued = std::exchange(skipped_, {});
  if (!mailbox().closed())
    while (auto element = mailbox().pop_front()) queued.push_back(std::move(element));
  std::vector<caf::mailbox_element_ptr> wanted;
  for (auto& element : queued) {
    auto& destination = is_wanted(*element) ? wanted : skipped_;
    destination.push_back(std::move(element));
  }
  return wanted;
}

}  // namespace bulwark::detail
