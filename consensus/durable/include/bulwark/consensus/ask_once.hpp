// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/packed.hpp"

namespace bulwark::consensus::once {

/// The serialized reply to a request with an idempotency key.
struct kept_answer {
  packed value{};
};
// Earlier releases know only these two fields. The schema is sent in key_answer.
BULWARK_OBJECT(kept_answer, BULWARK_FIELD(value.form), BULWARK_FIELD(value.bytes))

/// A request with an idempotency key. The host delivers `content` to the keyed actor unless it has a stored
/// reply for `request`.
struct named_call {
  using answer = kept_answer;
  std::string request{};
  caf::message content{};
};

/// Serializes replies of one type, and returns nothing for any other type.
using answer_packer = std::optional<packed> (*)(const caf::message&);

/// Registers a packer, and always returns true. It may be called only during static initialization.
bool note_packer(answer_packer packer);
/// Serializes a reply, or returns nothing if no packer accepts it. A packer is registered for each reply type
/// that this program uses with ask_once().
[[nodiscard]] std::optional<packed> pack_answer(const caf::message& answer);

/// The part of ask_once() that does not depend on the type of the message.
later<kept_answer> ask_named(const caf::actor& key, duration timeout, std::string request,
                             caf::message content);

template <class Answer>
inline const bool has_packer = note_packer([](const caf::message& reply) -> std::optional<packed> {
  if constexpr (!std::is_same_v<Answer, done>)
    if (reply.match_elements<Answer>()) return pack(reply.get_as<Answer>(0));
  return std::nullopt;
});

/// Returns the step that decodes a kept_answer, and makes sure that hosts can store such an answer.
template <class Answer>
bulwark::detail::untyped_task::conversion answer_unpacker() {
  static_cast<void>(has_packer<Answer>);
  return [](void* reply) {
    return bulwark::detail::unpacking_step<Answer>(&static_cast<kept_answer*>(reply)->value);
  };
}

/// Decodes the reply to a named_call whose content is a `Message`.
template <class Message>
later<answer_to<Message>> decoded(const later<kept_answer>& call) {
  static_assert(bulwark::detail::declared<Message>,
                "this message is not declared: name it in BULWARK_MESSAGES");
  return {bulwark::detail::yielding_its_type{}, call.untyped().then(answer_unpacker<answer_to<Message>>())};
}

}  // namespace bulwark::consensus::once

BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::once, 170, named_call, kept_answer)

namespace bulwark {

/// Sends a request to a keyed actor so that it is safe to repeat. `request` is an idempotency key of 1 to 255
/// bytes. For keyed_options::request_retention, a repeated request receives the first reply without running
/// the handler. An error is stored only if the handler changed the state.
template <class Message>
// NOLINTNEXTLINE(performance-unnecessary-value-param): the request is moved
later<answer_to<Message>> ask_once(const caf::actor& key, duration timeout, std::string request,
                                   Message message) {
  return consensus::once::decoded<Message>(
      consensus::once::ask_named(key, timeout, std::move(request), detail::message_from(message)));
}

}  // namespace bulwark
