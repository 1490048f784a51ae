// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <vector>

#include "bulwark/parts/jwt.hpp"
#include "signing_keys.hpp"

namespace bulwark::logins {

/// Throws std::invalid_argument with the setting that is wrong.
void require_valid_providers(const std::vector<identity_provider>& providers);

/// Yields the provider's current keys within five seconds.
later<std::vector<signing_key>> fetch_keys(const identity_provider& provider);

}  // namespace bulwark::logins
