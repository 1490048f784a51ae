// SPDX-License-Identifier: BSD-3-Clause
// This file deals with the unhandled messages of a service_actor that exits.
#include <caf/all.hpp>
#include <utility>

#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/service_actor.hpp"
#include "element_in_hand.hpp"
#include "elements.hpp"
#include "routing/tallied_message.hpp"
#include "routing/worker_slot.hpp"

namespace bulwark {

bool service_actor::is_mail(const caf::mailbox_element& element) {
  const auto& content = element.content();
  return (!element.mid.is_response() || is_tallied(element.mid)) &&
         !content.match_elements<caf::exit_msg>() && !content.match_elements<caf::down_msg>() &&
         !is_runtime_message(content);
}

bool service_actor::leave_mail_to(mail_heir heir, bool with_poison) {
  keeps_poison_.store(with_poison, std::memory_order_relaxed);
  will_.store(std::make_shared<const will>(will{std::move(heir), with_poison}));
  return !ending_.load();  // cleanup() uses the opposite order, so at least one side sees the other.
}

/// Keeps a copy, because CAF destroys the element while the actor exits.
void service_actor::keep_poison(caf::mailbox_element& element, const element_in_hand& in_hand) {
  const auto last_will = will_.load();
  if (!last_will || !last_will->with_poison || !is_mail(element)) return;
  failed_on_ = new_element(element.sender, element.mid, in_hand.content(), stages_of(element));
  element.mid.mark_as_answered();  // The receiver of the remaining mail will answer.
}

/// The mailbox of an abandoned actor stays open, because CAF reads from it again if the handler ever returns.
service_actor::last_mail service_actor::close_mailbox() {
  last_mail remaining{is_given_up_ ? nullptr : std::move(failed_on_), take_mail(is_mail, !is_given_up_)};
  for (auto& element : remaining.waiting)  // This actor will not handle these messages.
    if (is_tallied(element->mid)) element = tally_for_->tracked(std::move(element));
  return remaining;
}

void service_actor::give_up_as_hung() {
  const caf::error hung{service_error::hung};
  handler_watch_.fail_askers(hung, [&] {
    if (ending_) return;
    is_given_up_ = true;
    if (const auto last_will = will_.exchange(nullptr)) last_will->heir(*this, hung);
    for (const auto& element : close_mailbox().waiting) refuse(*element, service_error::not_handled);
    is_given_up_ = false;
  });
}

}  // namespace bulwark
