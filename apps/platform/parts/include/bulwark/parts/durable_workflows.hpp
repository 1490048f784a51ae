// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <vector>

#include "bulwark/consensus/workflow_client.hpp"
#include "bulwark/consensus/workflow_kind.hpp"
#include "bulwark/parts/http_front.hpp"
#include "bulwark/parts/rest_endpoint.hpp"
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

/// The values are the positions in the result of workflow_routes().
enum class workflow_route : std::uint8_t { start, status, first_signal };
[[nodiscard]] rest::endpoint workflow_endpoint(const std::string& pattern, const std::string& id,
                                               const workflow_types& types, workflow_route selected);
}  // namespace detail

/// POST /workflows/KIND/ID starts a workflow, GET returns its state and result, and POST
/// /workflows/KIND/ID/SIGNAL sends it one of the `Signals`.
template <class Input, class... Signals>
[[nodiscard]] http_offer offer_workflow() {
  return [](const services& names) {
    return detail::workflow_routes(names, detail::workflow_types_for<Input, Signals...>());
  };
}

/// These are the routes of offer_workflow() with paths of your choice. `id` is a pattern for
/// request::expand().
namespace rest {

template <class Input>
[[nodiscard]] endpoint start_workflow(const std::string& pattern, const std::string& id = "{key}") {
  return detail::workflow_endpoint(pattern, id, detail::workflow_types_for<Input>(),
                                   detail::workflow_route::start);
}

template <class Input>
[[nodiscard]] endpoint workflow_status(const std::string& pattern, const std::string& id = "{key}") {
  return detail::workflow_endpoint(pattern, id, detail::workflow_types_for<Input>(),
                                   detail::workflow_route::status);
}

template <class Input, class Signal>
[[nodiscard]] endpoint signal_workflow(const std::string& pattern, const std::string& id = "{key}") {
  return detail::workflow_endpoint(pattern, id, detail::workflow_types_for<Input, Signal>(),
                                   detail::workflow_route::first_signal);
}

}  // namespace rest

}  // namespace bulwark
