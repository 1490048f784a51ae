// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string_view>

namespace bulwark::kv {

/// Returns whether CONFIG SET knows the name, ignoring case, and the value of that setting is not a secret.
[[nodiscard]] bool is_public_setting(std::string_view name);

}  // namespace bulwark::kv
