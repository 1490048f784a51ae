// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/fwd.hpp>
#include <caf/mailbox_element.hpp>
#include <optional>

#include "bulwark/actors/core/delivery_log.hpp"

namespace bulwark {

/// Has the answer to a request from another node go by way of this one, which notices when its type is not
/// registered: CAF would drop it, and who asked would wait until its time is over. Then that gets an error.
/// If its id tells how long that waits, it gets an request_context.
///
/// `name`: what a router called the request. A gate sends it in a name of its own, by which nobody could tell
/// that it comes again.
void watch_answer(caf::actor_system& system, caf::mailbox_element& request, std::optional<delivery_id> name,
                  bool attaches_schemas = false);

/// The name that was given to watch_answer(), by the sender that the request has had since.
[[nodiscard]] std::optional<delivery_id> name_of_delivery(const caf::strong_actor_ptr& sender);

}  // namespace bulwark
