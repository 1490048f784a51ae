// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>
#include <memory>
#include <string>
#include <utility>

#include "routing/work_receipt.hpp"
#include "runtime/message_types.hpp"

namespace bulwark {

/// CAF 1 does not allow subclasses of mailbox elements, so this wrapper replaces the content to carry the
/// receipt.
struct tracked_content {
  std::shared_ptr<work_receipt> receipt;  ///< The receipt is destroyed after the content.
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

/// Restores the original content of the element. Returns the wrapper, or an empty message if there is no
/// receipt.
[[nodiscard]] inline caf::message unwrap_receipt(caf::mailbox_element& element) {
  if (!element.payload.match_elements<tracked_content>()) return {};
  auto wrapper = std::move(element.payload);
  element.payload = std::move(wrapper.get_mutable_as<tracked_content>(0).content);
  return wrapper;
}

inline void wrap_again(caf::mailbox_element& element, caf::message wrapper) {
  if (!wrapper) return;
  wrapper.get_mutable_as<tracked_content>(0).content = std::move(element.payload);
  element.payload = std::move(wrapper);
}

/// Exposes the original content of the element during the lifetime of this object.
class element_in_hand {
 public:
  /// Set `keeps_content` if content() may be called. CAF moves unshared content into the handler's arguments.
  element_in_hand(caf::mailbox_element& element, bool keeps_content)
      : element_{element},
        wrapper_{unwrap_receipt(element)},
        kept_{keeps_content ? element.payload : caf::message{}} {}
  ~element_in_hand() { wrap_again(element_, std::move(wrapper_)); }
  element_in_hand(const element_in_hand&) = delete;
  element_in_hand& operator=(const element_in_hand&) = delete;

  [[nodiscard]] work_receipt* receipt() const {
    return wrapper_ ? wrapper_.get_as<tracked_content>(0).receipt.get() : nullptr;
  }
  [[nodiscard]] caf::message content() const { return kept_ ? kept_ : element_.payload; }

 private:
  caf::mailbox_element& element_;
  caf::message wrapper_;
  caf::message kept_;
};

/// CAF moves the content out only if no handler accepts it, to put it into the error `unexpected_response`.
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
