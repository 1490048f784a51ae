// SPDX-License-Identifier: BSD-3-Clause
#include "signed_token.hpp"

#include <algorithm>

#include "base64.hpp"
#include "bulwark/actors/refuse.hpp"

namespace bulwark::logins {

namespace {

constexpr std::size_t token_bytes_max = 64u << 10;
/// A token without a key ID must not cost one signature check for each of hundreds of keys.
constexpr std::size_t keys_tried_max = 8;

std::optional<json_value> object_in(std::string_view part) try {
  const auto text = from_base64url(part);
  if (!text) return std::nullopt;
  auto value = read_json(*text);
  if (!std::holds_alternative<json_value::object>(value.is)) return std::nullopt;
  return value;
} catch (const json_mismatch&) {
  return std::nullopt;
}

std::optional<double> seconds_in(const json_value* claim) {
  if (!claim) return std::nullopt;
  const auto convert = []<class T>(const T& value) -> std::optional<double> {
    if constexpr (std::is_arithmetic_v<T> && !std::is_same_v<T, bool>)
      return static_cast<double>(value);
    else
      return std::nullopt;
  };
  return std::visit(convert, claim->is);
}

}  // namespace

caf::error invalid_token(const std::string& reason) { return refuse(401, "the token " + reason); }

caf::expected<signed_token> signed_token::parse(std::string_view text) {
  if (text.size() > token_bytes_max) return invalid_token("is larger than 64 KiB");
  if (std::ranges::count(text, '.') != 2) return invalid_token("is not a signed JSON Web Token");
  const auto first_dot = text.find('.'), last_dot = text.rfind('.');
  const auto header = object_in(text.substr(0, first_dot));
  auto claims = object_in(text.substr(first_dot + 1, last_dot - first_dot - 1));
  auto signature = from_base64url(text.substr(last_dot + 1));
  if (!header || !claims || !signature) return invalid_token("is not a signed JSON Web Token");
  if (detail::find_member(*header, "crit")) return invalid_token("needs an extension that is not supported");
  // Keys that the header brings or points to (jwk, jku, x5c and x5u) are never used.
  signed_token token;
  token.algorithm_ = find_algorithm(text_member(*header, "alg"));
  if (!token.algorithm_) return invalid_token("has an algorithm that is not accepted");
  token.key_id_ = text_member(*header, "kid");
  token.signed_text_ = text.substr(0, last_dot);
  token.signature_ = std::move(*signature);
  token.claims_ = std::move(*claims);
  return token;
}

caf::error signed_token::check_rules(const identity_provider& provider, std::int64_t now_unix_ms) const {
  if (!provider.algorithms.empty() && !std::ranges::contains(provider.algorithms, algorithm_->name))
    return invalid_token("has an algorithm that is not accepted");
  const auto* audience = detail::find_member(claims_, "aud");
  if (!audience || !is_or_contains(*audience, provider.audience))
    return invalid_token("is for another audience");
  if (text_member(claims_, "sub").empty()) return invalid_token("has no subject");
  const double now = static_cast<double>(now_unix_ms) / 1000;
  const double skew = std::chrono::duration<double>{provider.clock_skew}.count();
  const auto expiry = seconds_in(detail::find_member(claims_, "exp"));
  if (!expiry) return invalid_token("has no time of expiry");
  if (now >= *expiry + skew) return invalid_token("has expired");
  if (const auto* claim = detail::find_member(claims_, "nbf")) {
    const auto beginning = seconds_in(claim);
    if (!beginning || now < *beginning - skew) return invalid_token("is not valid yet");
  }
  return {};
}

bool signed_token::is_signed_by_one_of(const std::vector<signing_key>& keys) const {
  std::size_t tried = 0;
  for (const auto& key : keys) {
    if (!key.suits(*algorithm_) || (!key_id_.empty() && !key.id.empty() && key.id != key_id_)) continue;
    if (key.has_signed(signed_text_, signature_, *algorithm_)) return true;
    if (++tried == keys_tried_max) break;
  }
  return false;
}

jwt_claims signed_token::claims(const identity_provider& provider) const {
  const auto subject = text_member(claims_, "sub");
  return {provider.identity_prefix + subject, issuer(), subject, claims_};
}

}  // namespace bulwark::logins
