// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/parts/schedules.hpp"
#include "parts/admin_service.hpp"

namespace bulwark::scheduling {

/// Answers the command `schedules`. Its periodic checks also create new schedules and apply changed ones.
[[nodiscard]] admin_service schedule_admin(const std::vector<schedule>& declared);

}  // namespace bulwark::scheduling
