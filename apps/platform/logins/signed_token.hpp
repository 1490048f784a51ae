// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "bulwark/parts/jwt.hpp"
#include "frontends/json_text.hpp"
#include "signing_keys.hpp"

namespace bulwark::logins {

/// A well-formed token that is not verified yet. No error quotes a part of it.
class signed_token {
 public:
  /// Refuses a malformed token with status 401.
  [[nodiscard]] static caf::expected<signed_token> parse(std::string_view text);

  [[nodiscard]] std::string issuer() const { return text_member(claims_, "iss"); }
  /// Returns the refusal, or no error if the provider's rules allow the algorithm and the claims.
  [[nodiscard]] caf::error check_rules(const identity_provider& provider, std::int64_t now_unix_ms) const;
  [[nodiscard]] bool is_signed_by_one_of(const std::vector<signing_key>& keys) const;
  [[nodiscard]] jwt_claims claims(const identity_provider& provider) const;

 private:
  const signature_algorithm* algorithm_ = nullptr;
  std::string key_id_;
  std::string signed_text_;
  std::string signature_;
  json_value claims_;
};

/// Returns the error with status 401.
[[nodiscard]] caf::error invalid_token(const std::string& reason);

}  // namespace bulwark::logins
