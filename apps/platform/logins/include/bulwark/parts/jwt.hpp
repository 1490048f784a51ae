// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "bulwark/consensus/application_part.hpp"
#include "bulwark/parts/http_client.hpp"
#include "bulwark/parts/http_routes.hpp"

namespace bulwark {

/// Describes a server whose JSON Web Tokens the application accepts; see docs/logins.md.
struct identity_provider {
  std::string issuer{};    ///< The claim `iss` must equal this. A provider without an issuer is left out.
  std::string audience{};  ///< The claim `aud` must equal or contain this.
  /// The URL of the provider's keys (JWKS). By default, it is read from the issuer's OpenID configuration.
  std::string keys_url{};
  /// An identity is this text followed by the claim `sub`. Several providers need different prefixes.
  std::string identity_prefix{};
  /// Limits the algorithms, as in `{"RS256"}`. By default, all that use public keys are accepted.
  std::vector<std::string> algorithms{};
  duration clock_skew = std::chrono::seconds{30};  ///< This much is added to both ends of a token's validity.
  duration keys_max_age = std::chrono::minutes{5};  ///< The keys are fetched again before they are this old.
  /// While the provider is unreachable, its keys are used until they are this old.
  duration keys_max_age_in_outage = std::chrono::hours{24};
  http_client client{};  ///< This client fetches the keys. A test passes a fake.
};

/// Holds the contents of a verified token.
struct jwt_claims {
  std::string identity{};  ///< The provider's prefix, followed by the subject.
  std::string issuer{};    ///< The claim `iss`.
  std::string subject{};   ///< The claim `sub`.
  json_value all{};        ///< An object with all claims.

  /// Reads the claims that a declared struct has fields for. Throws json_mismatch.
  template <class Claims>
  [[nodiscard]] Claims as() const {
    return json_style{.ignores_unknown_fields = true}.apply([&] { return from_json<Claims>(all); });
  }
};

/// Returns the part that verifies tokens. Each node fetches the keys when it first needs them. The node does
/// not start if a provider is invalid.
[[nodiscard]] application_part identity_providers(std::vector<identity_provider> providers);

/// Yields the claims of a valid token. Any other token is refused with status 401 and the reason. The future
/// fails as `not_done` if the keys that could decide cannot be fetched.
later<jwt_claims> verify_jwt(const services& names, std::string token);

/// Use this as front_options::authenticate. It verifies the request's bearer token, and yields its identity.
later<std::string> jwt_bearer(const services& names, const http_request& request);

}  // namespace bulwark
