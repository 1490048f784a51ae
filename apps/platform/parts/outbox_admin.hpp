// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <vector>

#include "bulwark/consensus/application_part.hpp"

namespace bulwark {

/// Makes the command `outbox` and the service that answers it. The part is empty if no state belongs to a
/// keyed service.
[[nodiscard]] application_part outbox_admin(const std::vector<consensus::replicated_state>& states);

}  // namespace bulwark
