// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/parts/jwt.hpp"

#include <map>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/handlers.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/actors/unix_time.hpp"
#include "bulwark/supervision/actor_child.hpp"
#include "key_refresh.hpp"
#include "key_source.hpp"
#include "local_part.hpp"
#include "signed_token.hpp"

namespace bulwark::logins {

// CAF can neither print nor serialize this, so a token reaches no log and no other node.
struct token_check {
  using answer = jwt_claims;
  std::string token;
};

}  // namespace bulwark::logins

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::logins::token_check)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::jwt_claims)

namespace bulwark {

namespace logins {
namespace {

constexpr local_part verifier_part{"identity_providers()"};
constexpr std::size_t waiting_tokens_max = 1024;

/// Holds the keys of one provider, and the tokens that wait for them.
class provider_verifier : public std::enable_shared_from_this<provider_verifier> {
 public:
  provider_verifier(service_actor* self, const identity_provider& provider, std::string warning_subject)
      : self_{self},
        provider_{provider},
        warning_subject_{std::move(warning_subject)},
        refresh_{provider.keys_max_age, provider.keys_max_age_in_outage} {}

  void verify(signed_token token, const later<jwt_claims>::taker& answer) {
    if (auto refusal = token.check_rules(provider_, unix_ms())) return answer(std::move(refusal));
    const auto decision = refresh_.on_token(token.is_signed_by_one_of(keys_), self_->clock().now());
    if (decision.verdict != token_verdict::wait) {
      answer(result_for(decision.verdict, token));
    } else if (waiting_.size() < waiting_tokens_max) {
      waiting_.emplace_back(std::move(token), answer);
    } else {
      answer(caf::make_error(service_error::overloaded,
                             std::string{"too many tokens wait for the keys of their identity provider"}));
    }
    if (decision.starts_fetch)
      fetch_keys(provider_).start(self_, std::bind_front(&provider_verifier::on_keys, shared_from_this()));
  }

 private:
  void on_keys(caf::expected<std::vector<signing_key>> fetched) {
    const auto now = self_->clock().now();
    if (fetched) keys_ = std::move(*fetched);  // An empty set withdraws all keys.
    if (fetched && !keys_.empty()) {
      refresh_.on_fetched(now);
      if (process_warnings().clear(warning_subject_))
        spdlog::info("the keys of the identity provider {} can be fetched again", provider_.issuer);
    } else {
      refresh_.on_fetch_failed(now, random_stream{random_bits()}.next01());
      const auto text =
          "the keys of the identity provider " + provider_.issuer + " cannot be fetched: " +
          (fetched ? "the response has no usable key for signatures" : error_sentence(fetched.error()));
      if (process_warnings().warn({warning_subject_, warning_level::note, text})) spdlog::warn("{}", text);
    }
    for (const auto& [token, answer] : std::exchange(waiting_, {}))
      answer(result_for(refresh_.after_waiting(token.is_signed_by_one_of(keys_), now), token));
  }

  [[nodiscard]] caf::expected<jwt_claims> result_for(token_verdict verdict, const signed_token& token) const {
    if (verdict == token_verdict::accept) return token.claims(provider_);
    if (verdict == token_verdict::refuse)
      return invalid_token("is not signed with a current key of its issuer");
    return caf::make_error(service_error::overloaded,
                           std::string{"the keys of the token's identity provider cannot be fetched"});
  }

  service_actor* const self_;
  const identity_provider provider_;
  const std::string warning_subject_;
  key_refresh refresh_;
  std::vector<signing_key> keys_;
  std::vector<std::pair<signed_token, later<jwt_claims>::taker>> waiting_;
};

caf::behavior verifying_tokens(service_actor* self, const std::vector<identity_provider>& providers) {
  std::map<std::string, std::shared_ptr<provider_verifier>> by_issuer;
  for (const auto& provider : providers)
    by_issuer.emplace(provider.issuer,
                      std::make_shared<provider_verifier>(
                          self, provider, "identity_provider_" + std::to_string(by_issuer.size() + 1)));
  return handlers(self, [by_issuer](const token_check& check) -> later<jwt_claims> {
    auto token = signed_token::parse(check.token);
    if (!token) return token.error();
    const auto found = by_issuer.find(token->issuer());
    if (found == by_issuer.end()) return invalid_token("is from an issuer that is not accepted");
    return later<jwt_claims>{[verifier = found->second, parsed = std::move(*token)](
                                 const asking&, const auto& answer) { verifier->verify(parsed, answer); }};
  });
}

}  // namespace
}  // namespace logins

application_part identity_providers(std::vector<identity_provider> providers) {
  std::erase_if(providers, [](const identity_provider& provider) { return provider.issuer.empty(); });
  const auto prepare = [providers](const services& names) {
    logins::require_valid_providers(providers);
    logins::verifier_part.declare(names);
  };
  const auto children = [providers](const services& names) {
    auto verifier = actor_child("tokens", logins::verifying_tokens, providers);
    verifier.ref = logins::verifier_part.reference(names);
    return std::vector{std::move(verifier)};
  };
  return {.prepare = prepare, .children = children};
}

later<jwt_claims> verify_jwt(const services& names, std::string token) {
  return ask(logins::verifier_part.find(names), std::chrono::seconds{15},
             logins::token_check{std::move(token)})
      .reads_only();
}

later<std::string> jwt_bearer(const services& names, const http_request& request) {
  auto token = request.headers.bearer_token();
  if (token.empty()) return "";
  return verify_jwt(names, std::move(token))
      .then([](const jwt_claims& claims) { return claims.identity; })
      .reads_only();
}

}  // namespace bulwark
