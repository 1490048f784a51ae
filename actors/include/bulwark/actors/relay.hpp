// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <caf/message.hpp>
#include <caf/message_id.hpp>
#include <functional>

#include "bulwark/actors/compat.hpp"

namespace bulwark {

/// Holds a message in transit, with the sender and id that are needed to answer it.
struct letter {
  caf::strong_actor_ptr sender{};
  caf::message_id id = caf::make_message_id();
  caf::message content{};
};

/// Returns an actor handle that passes every message to `callback`, in the sender's thread.
[[nodiscard]] caf::actor make_relay(caf::actor_system& system, std::function<void(letter)> callback);

/// Delivers the message with its original sender and id.
void post_letter(const caf::actor& receiver, letter message);

/// Sends an anonymous response if the message is a request.
void answer_letter(const letter& message, caf::message response);

}  // namespace bulwark
