// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string_view>

namespace bulwark::kv {

/// Returns whether the batch contains a script or a command with trait::lengthy, including inside a session
/// or a transaction.
[[nodiscard]] bool is_lengthy_batch(std::string_view payload);

}  // namespace bulwark::kv
