// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <caf/actor_addr.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/system_messages.hpp>

namespace bulwark {

/// Works like `monitor()`, but is faster. The supervisor receives one down_msg when the child exits, or
/// immediately if the child has already exited. It must extract that message with end_told_by() before CAF
/// processes it.
///
/// If a remote child was unreachable before it could be monitored, CAF reports an unknown exit reason. This
/// function reports a lost connection instead.
void watch_end(const caf::actor& child, caf::actor_addr supervisor);

/// Returns the down_msg sent by watch_end(), or null for any other message.
[[nodiscard]] const caf::down_msg* end_told_by(const caf::mailbox_element& element) noexcept;

}  // namespace bulwark
