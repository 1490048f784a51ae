// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/json_value.hpp"
#include "bulwark/consensus/workflow_client.hpp"
#include "bulwark/consensus/workflow_kind.hpp"

/// Describes workflows for the command `workflows` and the dashboard.
namespace bulwark {

[[nodiscard]] json_value::object workflow_summary(const std::string& id, const workflow_record& record);

/// `types` is null if this program does not have the workflow's kind.
[[nodiscard]] json_value workflow_details(const std::string& id, const workflow_record& record,
                                          const detail::workflow_types* types);

}  // namespace bulwark
