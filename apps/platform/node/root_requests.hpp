// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "bulwark/actors/later.hpp"
#include "operation_table.hpp"

/// These functions reach the machines beside the primary service that need a finalized upgrade. `feature`
/// names one of them in the error before that.
namespace bulwark::node {

[[nodiscard]] later<std::string> submit_to_root(const caf::actor& replica, std::string command,
                                                const char* feature);
/// The query is linearizable.
[[nodiscard]] later<std::string> query_root(const caf::actor& replica, std::string question,
                                            const char* feature);

/// Answers an admin request with the JSON object that the task yields, or with its error.
void respond_with(service_actor& self, const later<std::string>& task, const reply_function& reply);

}  // namespace bulwark::node
