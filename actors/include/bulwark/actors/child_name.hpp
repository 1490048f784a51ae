// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string_view>

namespace bulwark {

/// The id of the child whose start function is running in this thread, or an empty string. Supervisors set it
/// so that objects created by that function can name their owner in the log.
inline constinit thread_local std::string_view child_being_started{};

}  // namespace bulwark
