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

/// CAF closes a mailbox on its way to on_exit(), which is too early for whoever inherits the mail.
class patient_mailbox final : public caf::detail::default_mailbox {
 public:
  std::size_t close(const caf::error& reason) override {
    return stays_open ? 0 : default_mailbox::close(reason);
  }

  bool stays_open = false;
};

struct patient_mailboxes final : caf::detail::mailbox_factory {
  caf::abstract_mailbox* make(caf::scheduled_actor*) override { return new patient_mailbox; }
  caf::abstract_mailbox* make(caf::blocking_actor*) override { return new patient_mailbox; }
};

caf::actor_config& with_patient_mailbox(caf::actor_config& config) {
  static auto& factory = *new patient_mailboxes;
  config.mbox_factory = &factory;
  return config;
}

/// A message with a receipt shows its true content to whoever overrides enqueue(), as long as this lives. If
/// it does not come to the mailbox meanwhile, the receipt ends.
class arrival {
 public:
  explicit arrival(caf::mailbox_element& element)
      : element_{&element}, around_{unwrap_receipt(element)}, outer_{std::exchange(innermost, this)} {}
  ~arrival() { innermost = outer_; }
  arrival(const arrival&) = delete;
  arrival& operator=(const arrival&) = delete;

  static void comes_to_mailbox(caf::mailbox_element& element) {
    if (innermost && innermost->element_ == &element) wrap_again(element, std::move(innermost->around_));
  }

 private:
  static inline constinit thread_local arrival* innermost = nullptr;

  const caf::mailbox_element* element_;
  caf::message around_;
  arrival* outer_;
};

}  // namespace

mailbox_actor::mailbox_actor(caf::actor_config& config)
    : caf::event_based_actor{with_patient_mailbox(config)} {}

bool mailbox_actor::enqueue(caf::mailbox_element_ptr element, caf::scheduler* host) {
  arrival one{*element};
  enqueue(std::move(element), actor_host{host});
  return true;
}

void mailbox_actor::enqueue(caf::mailbox_element_ptr element, actor_host host) {
  arrival::comes_to_mailbox(*element);
  caf::event_based_actor::enqueue(std::move(element), host);
}

// -- a turn -----------------------------------------------------------------------------------------------

caf::resumable::resume_result mailbox_actor::resume(caf::scheduler* host, std::size_t throughput) {
  return resume(actor_host{host}, throughput);
}

caf::resumable::resume_result mailbox_actor::resume(actor_host host, std::size_t throughput) {
  context(host);
  if (has_exited_) return done;
  if (!initialized()) begin();
  if (ends_if_done()) return done;
  std::size_t handled = 0;
  while (handled < throughput) {
    auto element = mailbox().pop_front();
    if (!element) {
      if (handled > 0) set_receive_timeout();  // while nobody else may run it
      if (mailbox().try_block()) return awaiting_message;
    } else if (handle(element)) {
      ++handled;
      if (ends_if_done()) return done;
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
  take_back_skipped();
  return true;
}

caf::invoke_message_result mailbox_actor::consume(caf::mailbox_element& element) {
  return caf::event_based_actor::consume(element);
}

void mailbox_actor::take_back_skipped() {
  for (; !skipped_.empty(); skipped_.pop_back()) mailbox().push_front(std::move(skipped_.back()));
}

// -- the end ----------------------------------------------------------------------------------------------

bool mailbox_actor::ends_if_done() {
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

/// All that CAF does when an actor has ended, on_exit() at last, but with the mailbox left open.
void mailbox_actor::exit_once() {
  if (std::exchange(has_exited_, true)) return;
  static_cast<patient_mailbox&>(mailbox()).stays_open = true;
  caf::event_based_actor::on_cleanup(fail_state_);
}

bool mailbox_actor::cleanup(caf::error&& reason, actor_host host) {
  setf(takes_no_mail_flag);  // CAF answers what a mailbox holds before that counts as closed
  static_cast<patient_mailbox&>(mailbox()).stays_open = false;
  if (!mailbox().closed()) {
    take_back_skipped();
    mailbox().close(reason);
  }
  skipped_.clear();
  return caf::abstract_actor::cleanup(std::move(reason), host);
}

/// Has something to do only if CAF ends the actor from outside, as it does with those that a scheduler
/// leaves.
void mailbox_actor::on_cleanup(const caf::error& reason) {
  if (!std::exchange(has_exited_, true)) caf::event_based_actor::on_cleanup(reason);
}

/// To close the mailbox would answer what comes meanwhile, under whichever lock the caller holds.
std::vector<caf::mailbox_element_ptr> mailbox_actor::take_mail(bool (*is_wanted)(const caf::mailbox_element&),
                                                               bool for_good) {
  if (for_good) setf(takes_no_mail_flag);
  auto all = std::exchange(skipped_, {});
  if (!mailbox().closed())
    while (auto element = mailbox().pop_front()) all.push_back(std::move(element));
  std::vector<caf::mailbox_element_ptr> wanted;
  for (auto& element : all) (is_wanted(*element) ? wanted : skipped_).push_back(std::move(element));
  return wanted;
}

}  // namespace bulwark::detail
