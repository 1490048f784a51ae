// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/parts/http_routes.hpp"

/// Keeps the callers of a frontend with authentication apart.
namespace bulwark::fronts {

/// Returns what the idempotency keys of a scope begin with. Keys with this prefix are stored.
[[nodiscard]] std::string scope_prefix(const std::string& scope);
[[nodiscard]] inline std::string user_prefix(const std::string& identity) {
  return scope_prefix("user " + identity);
}
[[nodiscard]] bool has_scope_prefix(std::string_view id);

/// Returns whether request::expand() can yield the key for this caller.
[[nodiscard]] bool is_key_of(const std::string& identity, const std::string& key,
                             const std::string& key_pattern);

/// Makes routes respect the keys and fields that other routes tie to the caller's identity.
void share_ownership_rules(std::vector<http_route>& routes);

/// Returns the warning about the unscoped offers, or an empty string if there is none.
[[nodiscard]] std::string describe_unscoped_offers(const std::vector<http_route>& routes);

}  // namespace bulwark::fronts
