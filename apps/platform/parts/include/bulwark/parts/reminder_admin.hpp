// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <vector>

#include "bulwark/consensus/application_part.hpp"

// This header is internal and is not installed.

namespace bulwark {

/// Makes the command `reminders` and the service that answers it, for the keyed services among these states.
/// The part is empty if there are none.
[[nodiscard]] application_part reminder_admin(const std::vector<consensus::replicated_state>& states);

}  // namespace bulwark
