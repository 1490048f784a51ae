// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "bulwark/cluster/commands.hpp"

namespace bulwark::cluster {

/// These functions implement the `states` command. Both print their result, or throw a failure.
void list_unclaimed_states(const common_options& common);
void drop_unclaimed_state(const common_options& common, const std::string& name);

}  // namespace bulwark::cluster
