// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/abstract_actor.hpp>

namespace bulwark {

// CAF leaves these bits free in the flags of an actor. They can be read without a downcast.

/// The actor runs in the system lane.
inline constexpr int is_system_actor_flag = 0x10000;
/// The actor has set a timeout on a node_clock.
inline constexpr int has_set_timeouts_flag = 0x20000;
/// A handler has thrown. CAF answers the caller before it terminates the actor, and the caller may retry
/// immediately.
inline constexpr int has_thrown_flag = 0x40000;

/// The actor is a batching_actor.
inline constexpr int makes_batches_flag = 0x100000;

#if CAF_MAJOR_VERSION == 0
inline constexpr int takes_no_mail_flag = caf::abstract_actor::is_cleaned_up_flag;
#else
/// The actor has handed over its messages, and its mailbox is about to be closed.
inline constexpr int takes_no_mail_flag = 0x80000;
#endif

/// An actor with any of these flags handles no more messages.
inline constexpr int has_ended_flags =
    has_thrown_flag | takes_no_mail_flag | caf::abstract_actor::is_terminated_flag;

}  // namespace bulwark
