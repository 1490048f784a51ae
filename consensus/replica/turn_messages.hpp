// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/allowed_unsafe_message_type.hpp>
#include <cstdint>

/// A replica sends these messages to itself.
namespace bulwark::consensus {

/// A timer; only the one with the latest generation counts.
struct timer_fired {
  std::uint64_t generation = 0;
};

/// Ends a turn: everything that was in the mailbox before it has been taken in.
struct turn_ended {};

}  // namespace bulwark::consensus

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::timer_fired)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::turn_ended)
