// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <caf/message.hpp>
#include <caf/message_id.hpp>
#include <functional>

#include "bulwark/actors/compat.hpp"

namespace bulwark {

/// A message on its way, with who waits for its answer.
struct letter {
  caf::strong_actor_ptr sender{};
  caf::message_id id = caf::make_message_id();
  caf::message content{};
};

/// A handle that is a function: that is called with all that is sent to it, in the thread of the sender.
[[nodiscard]] caf::actor make_relay(caf::actor_system& system, std::function<void(letter)> take);

/// Delivers it as it is.
void post_letter(const caf::actor& to, letter what);

/// Answers it in nobody's name, if it is a request.
void answer_letter(const letter& what, caf::message with);

}  // namespace bulwark
