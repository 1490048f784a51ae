// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string_view>

namespace bulwark::kv {

/// Whether CONFIG SET knows the name, in any case, and its value is no secret.
[[nodiscard]] bool is_open_setting(std::string_view name);

}  // namespace bulwark::kv
