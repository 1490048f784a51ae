// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/abstract_actor.hpp>

namespace bulwark {

// Bits that CAF leaves free in the flags of an actor: others read them without a downcast.

/// It runs in the lane of the system.
inline constexpr int is_system_actor_flag = 0x10000;
/// It has given a node_clock a timeout.
inline constexpr int has_set_timeouts_flag = 0x20000;
/// A handler has thrown. CAF tells the caller before it ends the actor, who may ask again at once.
inline constexpr int has_thrown_flag = 0x40000;

#if CAF_MAJOR_VERSION == 0
inline constexpr int takes_no_mail_flag = caf::abstract_actor::is_cleaned_up_flag;
#else
/// It has given up its mail, and its mailbox is about to be closed.
inline constexpr int takes_no_mail_flag = 0x80000;
#endif

/// With any of these it handles nothing any more.
inline constexpr int has_ended_flags =
    has_thrown_flag | takes_no_mail_flag | caf::abstract_actor::is_terminated_flag;

}  // namespace bulwark
