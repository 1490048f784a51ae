// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <caf/actor_addr.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/system_messages.hpp>

namespace bulwark {

/// What `monitor()` does, by a shorter way: the supervisor gets one down_msg when the child has ended, at
/// once if it has already. It is to take that with end_told_by() before CAF looks at it.
///
/// Of a child in another process that was out of reach before it could be watched, CAF says that it does not
/// know. What is known, and told, is that the connection was lost.
void watch_end(const caf::actor& child, caf::actor_addr supervisor);

/// Null if the message is another.
[[nodiscard]] const caf::down_msg* end_told_by(const caf::mailbox_element& element) noexcept;

}  // namespace bulwark
