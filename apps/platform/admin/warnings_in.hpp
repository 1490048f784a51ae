// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <vector>

#include "bulwark/cluster/cluster_view.hpp"
#include "json_fields.hpp"

namespace bulwark::cluster {

/// Those in the answer of a node to `status`.
inline std::vector<warning_view> warnings_in(const nlohmann::json& status) {
  std::vector<warning_view> found;
  const auto warnings = status.find("warnings");
  if (warnings == status.end() || !warnings->is_array()) return found;
  for (const auto& one : *warnings)
    found.push_back({field<std::string>(one, "about").value_or("?"),
                     field<std::string>(one, "level").value_or("problem") == "problem",
                     field<std::string>(one, "text").value_or(""),
                     field<std::string>(one, "bars").has_value()});
  return found;
}

}  // namespace bulwark::cluster
