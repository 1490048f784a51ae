// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <vector>

#include "bulwark/consensus/workflow_client.hpp"
#include "bulwark/consensus/workflow_kind.hpp"
#include "bulwark/parts/http_front.hpp"
#include "bulwark/parts/transactions.hpp"

namespace bulwark {

/// Adds workflows, their workers on every node and the command `workflows`; see docs/workflows.md. An
/// application has at most one such part, and also needs transactions().
///
///     .parts = {transactions(), durable_workflows({workflow_for<order, confirmed>(checkout)})}
[[nodiscard]] application_part durable_workflows(const std::vector<workflow_kind>& kinds,
                                                 const workflow_storage_options& storage = {});

namespace detail {
[[nodiscard]] std::vector<http_route> workflow_routes(const services& names, const workflow_types& types);
}

/// POST /workflows/KIND/ID starts a workflow, GET returns its state and result, and POST
/// /workflows/KIND/ID/SIGNAL sends it one of the `Signals`.
template <class Input, class... Signals>
[[nodiscard]] http_offer offer_workflow() {
  return [](const services& names) {
    return detail::workflow_routes(names, detail::workflow_types_for<Input, Signals...>());
  };
}

}  // namespace bulwark
