// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/fwd.hpp>
#include <caf/mailbox_element.hpp>
#include <optional>

#include "bulwark/actors/core/delivery_log.hpp"
#include "bulwark/actors/core/trace_context.hpp"

namespace bulwark {

/// Routes the answer to a remote request through a local proxy, which replaces an answer of an unregistered
/// type with an error. CAF would drop such an answer, and the requester would wait until its timeout. If the
/// request id encodes a timeout, the request also gets a request_context.
///
/// `name` is the delivery id that a router gave the request. A gate forwards requests under its own ids,
/// which would not reveal a redelivery.
void watch_answer(caf::actor_system& system, caf::mailbox_element& request, std::optional<delivery_id> name,
                  bool attaches_schemas = false, const request_tracing::trace_context& trace = {});

/// Returns the delivery id that was passed to watch_answer(), given the request's new sender.
[[nodiscard]] std::optional<delivery_id> name_of_delivery(const caf::strong_actor_ptr& sender);

}  // namespace bulwark
