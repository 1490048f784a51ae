// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/fwd.hpp>
#include <caf/mailbox_element.hpp>

namespace bulwark {

/// Has the answer to a request from another node go by way of this one, which notices when its type is not
/// registered: CAF would drop it, and who asked would wait until its time is over. Then that gets an error.
void watch_answer(caf::actor_system& system, caf::mailbox_element& request);

}  // namespace bulwark
