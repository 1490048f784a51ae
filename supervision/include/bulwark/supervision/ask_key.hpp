// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "bulwark/actors/ask.hpp"
#include "bulwark/supervision/keyed_letter.hpp"
#include "bulwark/supervision/keyed_ref.hpp"

namespace bulwark {

/// Works like `ask(keys[key], timeout, message)`, but creates no handle.
template <class Message>
[[nodiscard]] later<answer_to<Message>> ask_key(const keyed_ref& keys, std::string_view key, duration timeout,
                                                Message message) {
  static_assert(detail::declared<Message, answer_to<Message>>,
                "the message or its answer is not declared: name it in BULWARK_MESSAGES");
  keyed_letter call{std::string{key}, {.content = caf::make_message(std::move(message))}};
  return detail::ask_with<answer_to<Message>>(keys.host(), timeout, caf::make_message(std::move(call)));
}

}  // namespace bulwark
