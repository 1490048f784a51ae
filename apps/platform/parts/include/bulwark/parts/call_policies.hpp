// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/application_part.hpp"
#include "bulwark/supervision/call_policy.hpp"

namespace bulwark {

/// Runs the policies of an application on each node; see docs/policies.md. List it before the parts that use
/// them.
///
///     .parts = {call_policies({payments, public_api}), ...}
[[nodiscard]] inline application_part call_policies(const std::vector<call_policy>& all) {
  return {.children = [all](const services& names) { return std::vector{policies_child(names, all)}; }};
}

}  // namespace bulwark
