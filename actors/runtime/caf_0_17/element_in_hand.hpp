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

/// A message around another one: says the same to the same.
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

  work_receipt receipt;  ///< ends after the content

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
  /// The flag: whether content() may be asked for.
  element_in_hand(caf::mailbox_element& element, bool) : element_{element} {}

  /// Null if it has none.
  [[nodiscard]] work_receipt* receipt() const {
    // By address, as the class is final and ours: `==` would compare the names for every other message.
    return &typeid(element_) == &typeid(tracked_element) ? &static_cast<tracked_element&>(element_).receipt
                                                         : nullptr;
  }
  /// After its handler has thrown: as that left it.
  [[nodiscard]] caf::message content() const { return copy_content(element_); }

 private:
  caf::mailbox_element& element_;
};

/// Stands around an answer while its actor handles it, and notices that no handler takes its type: only then
/// does CAF move the content out, to put it into the error `unexpected_response`.
class heard_answer final : public caf::mailbox_element {
 public:
  heard_answer(caf::mailbox_element& inner, std::string& unexpected)
      : caf::mailbox_element{std::move(inner.sender), inner.mid, std::move(inner.stages)},
        inner_{inner},
        unexpected_{unexpected} {}
  ~heard_answer() override {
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

/// `unexpected`: gets the types of the answer if no handler took them.
template <class Consume>
caf::invoke_message_result hear_answer(caf::local_actor& self, caf::mailbox_element& answer,
                                       std::string& unexpected, Consume consume) {
  // CAF would keep the timeout until it is due, and then wake the actor for nothing.
  if (self.getf(has_set_timeouts_flag)) self.clock().cancel_request_timeout(&self, answer.mid);
  heard_answer heard{answer, unexpected};
  return consume(heard);
}

}  // namespace bulwark
