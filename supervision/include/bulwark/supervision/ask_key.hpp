// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "bulwark/actors/ask.hpp"
#include "bulwark/supervision/keyed_letter.hpp"
#include "bulwark/supervision/keyed_ref.hpp"

namespace bulwark {

namespace detail {
[[nodiscard]] untyped_task untyped_ask_key(const keyed_ref& keys, std::string_view key, duration timeout,
                                           caf::message content, request_function send);
}

/// Works like `ask(keys[key], timeout, message)`, but creates no handle.
template <class Message>
[[nodiscard]] later<answer_to<Message>> ask_key(const keyed_ref& keys, std::string_view key, duration timeout,
                                                Message message) {
  static_assert(detail::declared<Message, answer_to<Message>>,
                "the message or its answer is not declared: name it in BULWARK_MESSAGES");
  return {detail::yielding_its_type{},
          detail::untyped_ask_key(keys, key, timeout, detail::message_from(message),
                                  detail::request_answer<answer_to<Message>>)};
}

}  // namespace bulwark
