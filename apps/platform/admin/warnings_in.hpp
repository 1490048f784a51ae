// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <vector>

#include "bulwark/cluster/cluster_view.hpp"
#include "json_fields.hpp"

namespace bulwark::cluster {

/// Returns the warnings in a node's response to `status`.
inline std::vector<warning_view> warnings_in(const nlohmann::json& status) {
  std::vector<warning_view> parsed;
  const auto warnings = status.find("warnings");
  if (warnings == status.end() || !warnings->is_array()) return parsed;
  for (const auto& warning : *warnings)
    parsed.push_back({field<std::string>(warning, "about").value_or("?"),
                      field<std::string>(warning, "level").value_or("problem") == "problem",
                      field<std::string>(warning, "text").value_or(""),
                      field<std::string>(warning, "bars").has_value()});
  return parsed;
}

}  // namespace bulwark::cluster
