// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>
#include <string>
#include <typeinfo>
#include <utility>

#include "routing/work_receipt.hpp"
#include "runtime/actor_flags.hpp"
#include "runtime/message_types.hpp"

namespace bulwark {

/// Wraps a mailbox element to attach a receipt. The sender, id and content stay the same.
class tracked_element final : public caf::mailbox_element {
 public:
  template <class... Arguments>
  explicit tracked_element(caf::mailbox_element_ptr inner, Arguments&&... arguments)
      : caf::mailbox_element{std::move(inner->sender), inner->mid, std::move(inner->stages)},
        receipt{std::forward<Arguments>(arguments)...},
        inner_{std::move(inner)} {}

  caf::type_erased_tuple& content() override { return inner_->content(); }
  const caf::type_erased_tuple& content() const override { return std::as_const(*inner_).content(); }
  caf::message move_content_to_message() override { return inner_->move_content_to_message(); }
  caf::message copy_content_to_message() const override { return inner_->copy_content_to_message(); }

  work_receipt receipt;  ///< The receipt is destroyed after the content.

 private:
  caf::mailbox_element_ptr inner_;
};

template <class... Arguments>
[[nodiscard]] caf::mailbox_element_ptr with_receipt(caf::mailbox_element_ptr element,
                                                    Arguments&&... arguments) {
  return caf::mailbox_element_ptr{
      new tracked_element{std::move(element), std::forward<Arguments>(arguments)...}};
}

class element_in_hand {
 public:
  /// The flag says whether content() may be called.
  element_in_hand(caf::mailbox_element& element, bool) : element_{element} {}

  /// Returns null if the element has no receipt.
  [[nodiscard]] work_receipt* receipt() const {
    // Comparing addresses is safe for our own final class. `==` would compare type names for all other
    // messages.
    return &typeid(element_) == &typeid(tracked_element) ? &static_cast<tracked_element&>(element_).receipt
                                                         : nullptr;
  }
  /// Returns the content in the state in which a throwing handler left it.
  [[nodiscard]] caf::message content() const { return copy_content(element_); }

 private:
  caf::mailbox_element& element_;
};

/// Wraps an answer while its actor handles it, to detect that no handler accepts its type. Only then does CAF
/// move the content out, to put it into the error `unexpected_response`.
class observed_answer final : public caf::mailbox_element {
 public:
  observed_answer(caf::mailbox_element& inner, std::string& unexpected)
      : caf::mailbox_element{std::move(inner.sender), inner.mid, std::move(inner.stages)},
        inner_{inner},
        unexpected_{unexpected} {}
  ~observed_answer() override {
    inner_.sender = std::move(sender);
    inner_.stages = std::move(stages);
  }

  caf::type_erased_tuple& content() override { return inner_.content(); }
  const caf::type_erased_tuple& content() const override { return std::as_const(inner_).content(); }
  caf::message move_content_to_message() override {
    unexpected_ = types_text(std::as_const(inner_).content());
    return inner_.move_content_to_message();
  }
  caf::message copy_content_to_message() const override { return inner_.copy_content_to_message(); }

 private:
  caf::mailbox_element& inner_;
  std::string& unexpected_;
};

/// `unexpected` receives the type names of the answer if no handler accepted it.
template <class Consume>
caf::invoke_message_result hear_answer(caf::local_actor& self, caf::mailbox_element& answer,
                                       std::string& unexpected, Consume consume) {
  // CAF would keep the timeout until it is due, and then wake the actor for nothing.
  if (self.getf(has_set_timeouts_flag)) self.clock().cancel_request_timeout(&self, answer.mid);
  observed_answer observed{answer, unexpected};
  return consume(observed);
}

}  // namespace bulwark
