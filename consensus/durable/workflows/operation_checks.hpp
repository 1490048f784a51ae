// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "bulwark/consensus/workflow_task.hpp"

namespace bulwark::detail {

inline constexpr std::size_t branches_max = 64;
inline constexpr duration step_timeout_max = std::chrono::hours{12};

template <class Entry>
std::string describe_entry(const Entry& entry, std::size_t branches = 1) {
  auto text = std::string{"the "} + to_string(entry.kind);
  if (!entry.name.empty()) text += " \"" + entry.name + '"';
  if (branches > 1) text += " among " + std::to_string(branches) + " parallel tasks";
  return text;
}

/// Completes the defaults of the operation. Says why it can never run, or returns an empty string.
[[nodiscard]] std::string prepare_operation(workflow_operation& operation, std::size_t branches);

/// Says why an operation that has not ended cannot go on until a deploy or an operator's command, or returns
/// an empty string.
[[nodiscard]] std::string find_obstacle(const workflow_operation& operation);

/// Gives the operation the default options if its own are invalid.
void replace_invalid_options(workflow_operation& operation);

}  // namespace bulwark::detail
