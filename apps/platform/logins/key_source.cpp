// SPDX-License-Identifier: BSD-3-Clause
#include "key_source.hpp"

#include <boost/asio/ip/address.hpp>

#include "frontends/client/parsed_url.hpp"
#include "frontends/json_text.hpp"

namespace bulwark::logins {

namespace {

/// Whoever can change the keys on their way can sign any token. Throws std::invalid_argument.
void require_protected(const std::string& url) {
  const fronts::parsed_url parsed{url};
  boost::system::error_code is_name;
  const auto address = boost::asio::ip::make_address(parsed.host, is_name);
  if (!parsed.uses_tls && !(is_name ? parsed.host == "localhost" : address.is_loopback()))
    throw std::invalid_argument{"keys must come over https, or from a loopback address"};
}

void require_valid_provider(const identity_provider& provider) {
  if (provider.audience.empty())
    throw std::invalid_argument{"it needs an audience, or tokens for other applications would be accepted"};
  require_protected(provider.keys_url.empty() ? provider.issuer : provider.keys_url);
  for (const auto& name : provider.algorithms)
    if (!find_algorithm(name))
      throw std::invalid_argument{"the algorithm \"" + name +
                                  "\" is not supported; expected one with public " +
                                  "keys, such as RS256, PS256, ES256 or EdDSA"};
  if (provider.clock_skew < duration::zero() || provider.keys_max_age < std::chrono::seconds{1})
    throw std::invalid_argument{
        "expected a clock_skew of at least 0, and a keys_max_age of at least a second"};
}

/// Yields what `read` returns for the JSON at the URL. `read` may throw std::runtime_error.
template <class Result, class Read>
later<Result> read_document(const http_client& client, const std::string& url, const Read& read) {
  const auto parse = [read](const incoming_response& response) -> caf::expected<Result> {
    const auto unusable = [](const std::string& cause) {
      return caf::make_error(caf::sec::unexpected_response, cause);
    };
    try {
      return read(read_json(response.body));
    } catch (const json_mismatch&) {
      return unusable("the response is not JSON");
    } catch (const std::exception& problem) {
      return unusable(problem.what());
    }
  };
  return client.send({.url = url, .headers = {{"Accept", "application/json"}}}).then(parse).reads_only();
}

/// Follows OpenID Connect Discovery 1.0, section 4.
later<std::string> find_keys_url(const identity_provider& provider) {
  if (!provider.keys_url.empty()) return provider.keys_url;
  const auto base =
      provider.issuer.substr(0, provider.issuer.size() - (provider.issuer.ends_with('/') ? 1 : 0));
  const auto read = [issuer = provider.issuer](const json_value& configuration) {
    if (text_member(configuration, "issuer") != issuer)
      throw std::runtime_error{"its OpenID configuration names another issuer; even a final slash counts"};
    auto url = text_member(configuration, "jwks_uri");
    if (url.empty()) throw std::runtime_error{"its OpenID configuration has no jwks_uri"};
    require_protected(url);
    return url;
  };
  return read_document<std::string>(provider.client, base + "/.well-known/openid-configuration", read);
}

}  // namespace

void require_valid_providers(const std::vector<identity_provider>& providers) {
  for (const auto& provider : providers) try {
      require_valid_provider(provider);
      for (const auto& other : providers) {
        if (&other == &provider) continue;
        if (other.issuer == provider.issuer) throw std::invalid_argument{"it is listed twice"};
        if (other.identity_prefix.starts_with(provider.identity_prefix))
          throw std::invalid_argument{"it could issue the identities of " + other.issuer +
                                      "; give each provider an identity_prefix that begins no other"};
      }
    } catch (const std::invalid_argument& problem) {
      throw std::invalid_argument{"the identity provider " + provider.issuer +
                                  " is invalid: " + problem.what()};
    }
}

later<std::vector<signing_key>> fetch_keys(const identity_provider& provider) {
  return find_keys_url(provider)
      .then([client = provider.client](const std::string& url) {
        return read_document<std::vector<signing_key>>(client, url, &read_key_set);
      })
      .within(std::chrono::seconds{5});
}

}  // namespace bulwark::logins
