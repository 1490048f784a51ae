// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/message.hpp>
#include <optional>
#include <string>
#include <utility>

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/packed.hpp"

namespace bulwark::consensus::once {

struct kept_answer {
  packed value{};
};
// Earlier releases know only these two. The schema travels in key_answer.
BULWARK_OBJECT(kept_answer, BULWARK_FIELD(value.form), BULWARK_FIELD(value.bytes))

/// To a key, whose host hands `content` on unless it knows the request.
struct named_call {
  using answer = kept_answer;
  std::string request{};
  caf::message content{};
};

/// Nothing if the answer is of another type.
using answer_packer = std::optional<packed> (*)(const caf::message&);

/// While the program starts; true.
bool note_packer(answer_packer one);
/// By whichever packer takes it: one is there for each answer that this program awaits by ask_once().
[[nodiscard]] std::optional<packed> pack_answer(const caf::message& answer);

/// The part of ask_once() that does not depend on the type of the message.
later<kept_answer> ask_named(const caf::actor& key, duration timeout, std::string request,
                             caf::message content);

template <class Answer>
inline const bool has_packer = note_packer([](const caf::message& got) -> std::optional<packed> {
  if constexpr (!std::is_same_v<Answer, done>)
    if (got.match_elements<Answer>()) return pack(got.get_as<Answer>(0));
  return std::nullopt;
});

}  // namespace bulwark::consensus::once

BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::once, 170, named_call, kept_answer)

namespace bulwark {

/// Asks the actor of a key so that it is safe to ask again. `request` is an idempotency key of 1 to 255
/// bytes. For keyed_options::request_retention, a repetition gets the first answer and is not handled. An
/// error is only remembered if the handler has changed the state.
template <class Message>
// NOLINTNEXTLINE(performance-unnecessary-value-param): the request is moved
later<answer_to<Message>> ask_once(const caf::actor& key, duration limit, std::string request, Message what) {
  using answer = answer_to<Message>;
  static_assert(detail::declared<Message>, "this message is not declared: name it in BULWARK_MESSAGES");
  static_cast<void>(consensus::once::has_packer<answer>);
  return consensus::once::ask_named(key, limit, std::move(request), caf::make_message(std::move(what)))
      .then([](const consensus::once::kept_answer& got) { return detail::read_result<answer>(got.value); });
}

}  // namespace bulwark
