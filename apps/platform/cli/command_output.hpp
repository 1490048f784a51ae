// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "bulwark/cluster/commands.hpp"

namespace bulwark::cluster {

/// Returns whether standard output should be coloured.
[[nodiscard]] bool colour_for(const common_options& common);

/// Reports success: prints `fields` if JSON was requested, and `text` otherwise.
exit_code print_result(const common_options& common, nlohmann::ordered_json fields, const std::string& text);

/// Returns a phrase such as "n1, n2, n3 vote".
[[nodiscard]] std::string describe_voters(const voting_view& group);

}  // namespace bulwark::cluster
