// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>
#include <memory>
#include <string>
#include <utility>

#include "routing/work_receipt.hpp"
#include "runtime/message_types.hpp"

namespace bulwark {

/// Elements cannot be derived from, so the receipt goes in the place of the content, which goes with it.
struct tracked_content {
  std::shared_ptr<work_receipt> receipt;  ///< ends after the content
  caf::message content;
};

}  // namespace bulwark

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::tracked_content)

namespace bulwark {

template <class... Arguments>
[[nodiscard]] caf::mailbox_element_ptr with_receipt(caf::mailbox_element_ptr element,
                                                    Arguments&&... arguments) {
  auto receipt = std::make_shared<work_receipt>(std::forward<Arguments>(arguments)...);
  element->payload = caf::make_message(tracked_content{std::move(receipt), std::move(element->payload)});
  return element;
}

/// Gives the element its true content, and returns what was around that; nothing if it has no receipt.
[[nodiscard]] inline caf::message unwrap_receipt(caf::mailbox_element& element) {
  if (!element.payload.match_elements<tracked_content>()) return {};
  auto around = std::move(element.payload);
  element.payload = std::move(around.get_mutable_as<tracked_content>(0).content);
  return around;
}

inline void wrap_again(caf::mailbox_element& element, caf::message around) {
  if (!around) return;
  around.get_mutable_as<tracked_content>(0).content = std::move(element.payload);
  element.payload = std::move(around);
}

/// While it lives, the element has its true content.
class element_in_hand {
 public:
  /// `keeps`: content() may be asked for. CAF moves what nobody else holds into the arguments of a handler.
  element_in_hand(caf::mailbox_element& element, bool keeps)
      : element_{element},
        around_{unwrap_receipt(element)},
        kept_{keeps ? element.payload : caf::message{}} {}
  ~element_in_hand() { wrap_again(element_, std::move(around_)); }
  element_in_hand(const element_in_hand&) = delete;
  element_in_hand& operator=(const element_in_hand&) = delete;

  [[nodiscard]] work_receipt* receipt() const {
    return around_ ? around_.get_as<tracked_content>(0).receipt.get() : nullptr;
  }
  [[nodiscard]] caf::message content() const { return kept_ ? kept_ : element_.payload; }

 private:
  caf::mailbox_element& element_;
  caf::message around_;
  caf::message kept_;
};

/// Only if no handler takes it does CAF move the content out, to put it into the error `unexpected_response`.
template <class Consume>
caf::invoke_message_result hear_answer(caf::local_actor&, caf::mailbox_element& answer,
                                       std::string& unexpected, Consume consume) {
  const auto types = answer.payload.types();
  const auto result = consume(answer);
  if (answer.payload) return result;
  for (const auto type : types) unexpected += (unexpected.empty() ? "" : ", ") + part_type_text(type);
  return result;
}

}  // namespace bulwark
