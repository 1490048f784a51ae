// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cctz/time_zone.h>
#include <string>

namespace bulwark::scheduling {

/// Loads a zone of the system's tzdata by its IANA name, in any letter case. Throws std::invalid_argument.
[[nodiscard]] cctz::time_zone load_time_zone(const std::string& name);

}  // namespace bulwark::scheduling
