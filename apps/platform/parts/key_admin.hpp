// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/application_part.hpp"

namespace bulwark {

/// Returns the command `keys` and its service, or an empty part if the application has no keyed service of
/// its own.
[[nodiscard]] application_part key_admin(const std::vector<consensus::replicated_state>& states);

}  // namespace bulwark
