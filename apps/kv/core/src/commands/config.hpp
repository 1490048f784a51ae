// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string_view>
#include "bulwark/kv/core/settings.hpp"

namespace bulwark::kv {

/// Returns whether CONFIG SET knows the name, ignoring case, and the value of that setting is not a secret.
[[nodiscard]] bool is_public_setting(std::string_view name);

/// Returns the value of a setting such as `stream-node-max-entries`.
[[nodiscard]] std::int64_t encoding_setting(const store_settings& settings, std::string_view name);

}  // namespace bulwark::kv
