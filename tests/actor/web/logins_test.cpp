// SPDX-License-Identifier: BSD-3-Clause
// Goal: keys of identity providers are discovered, rotated and kept through outages with few fetches, and
// passwords are hashed as other libraries do. tests/cluster/parts/logins.py has tokens of another library.
// Method: a simulated node has a fake provider, which signs with Ed25519.
#include <openssl/evp.h>

#include "bulwark/bulwark.hpp"
#include "web_cluster.hpp"

namespace login_tests {

using namespace bulwark;
using namespace bulwark::testkit;
using namespace std::chrono_literals;
using nlohmann::json;
using std::string;
using testing::HasSubstr;

struct roles {
  std::vector<string> groups{};
};
BULWARK_FIELDS(roles)

const string issuer = "https://login.example/realm/";

string base64url(std::string_view bytes) {
  auto text = as_json(byte_string{string{bytes}});
  auto& digits = std::get<string>(text.is);
  std::ranges::replace(digits, '+', '-');
  std::ranges::replace(digits, '/', '_');
  return digits.substr(0, digits.find('='));
}

/// The key is derived from the letter.
std::shared_ptr<EVP_PKEY> private_key(char letter) {
  const std::vector<unsigned char> seed(32, static_cast<unsigned char>(letter));
  return {EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, seed.data(), seed.size()), EVP_PKEY_free};
}

json public_key(char letter) {
  string point(32, '\0');
  auto size = point.size();
  EVP_PKEY_get_raw_public_key(private_key(letter).get(), reinterpret_cast<unsigned char*>(point.data()),
                              &size);
  return {{"kty", "OKP"}, {"crv", "Ed25519"}, {"kid", string{letter}}, {"x", base64url(point)}};
}

string token_of(char letter, const json& changes = json::object()) {
  json claims{{"iss", issuer}, {"aud", "shop"}, {"sub", "ada"}, {"exp", 99'999'999'999}};
  claims.update(changes);
  const auto text =
      base64url(json{{"alg", "EdDSA"}, {"kid", string{letter}}}.dump()) + '.' + base64url(claims.dump());
  const std::shared_ptr<EVP_MD_CTX> context{EVP_MD_CTX_new(), EVP_MD_CTX_free};
  string signature(64, '\0');
  auto size = signature.size();
  EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, private_key(letter).get());
  EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size,
                 reinterpret_cast<const unsigned char*>(text.data()), text.size());
  return text + '.' + base64url(signature);
}

class jwts : public testing::Test {
 protected:
  later<incoming_response> respond(const outgoing_request& request) {
    if (request.url == issuer + ".well-known/openid-configuration") {
      ++fetches;
      if (hangs) return wait_for(1h).then([] { return incoming_response{}; });
      return incoming_response{200, configuration.dump()};
    }
    EXPECT_EQ(request.url, "https://login.example/keys");
    auto keys = json::array();
    for (const char letter : published) keys.push_back(public_key(letter));
    return wait_for(100ms).then([keys] { return incoming_response{200, json{{"keys", keys}}.dump()}; });
  }

  application make_application() {
    const auto client = http_client::fake(std::bind_front(&jwts::respond, this));
    const auto identity = [](const rest::request& call) { return call.identity; };
    return {.parts = {identity_providers(
                          {{.issuer = issuer, .audience = "shop", .identity_prefix = "a:", .client = client},
                           {.issuer = "https://other.example", .audience = "shop", .identity_prefix = "b:"}}),
                      http_front({rest::route("GET /me", identity)}, {.authenticate = jwt_bearer})}};
  }

  later<http_answer> request(const string& token) {
    return cluster.node(1).http({"GET", "/me", "", "", {{"Authorization", "Bearer " + token}}});
  }
  unsigned status_for(const string& token) { return cluster.node(1).await(request(token)).status; }

  string published = "a";
  json configuration{{"issuer", issuer}, {"jwks_uri", "https://login.example/keys"}};
  int fetches = 0;
  bool hangs = false;
  test_cluster cluster{1, make_application()};
};

TEST_F(jwts, concurrent_tokens_share_one_fetch_and_show_their_claims) {
  const auto node = cluster.node(1);
  for (const auto& answer : node.await(when_all(std::vector(20, request(token_of('a'))))))
    EXPECT_EQ(answer.body, R"("a:ada")");
  EXPECT_EQ(fetches, 1);
  const auto claims = node.await(verify_jwt(node.services(), token_of('a', {{"groups", {"x", "y"}}})));
  EXPECT_EQ(claims.subject, "ada");
  EXPECT_THAT(claims.as<roles>().groups, testing::ElementsAre("x", "y"));
}

TEST_F(jwts, a_new_key_works_at_once_and_a_withdrawn_key_stops_working) {
  EXPECT_EQ(status_for(token_of('a')), 200u);
  cluster.advance(6s);
  published = "ab";
  EXPECT_EQ(status_for(token_of('b')), 200u);
  published = "b";
  cluster.advance(5min);
  EXPECT_EQ(status_for(token_of('a')), 401u);
  EXPECT_EQ(fetches, 3);
}

TEST_F(jwts, an_empty_key_set_withdraws_all_keys) {
  EXPECT_EQ(status_for(token_of('a')), 200u);
  published = "";
  cluster.advance(6min);
  EXPECT_EQ(status_for(token_of('a')), 503u);
}

TEST_F(jwts, an_idle_node_does_not_assume_that_an_outage_goes_on) {
  EXPECT_EQ(status_for(token_of('a')), 200u);
  hangs = true;
  cluster.advance(6min);
  EXPECT_EQ(status_for(token_of('a')), 200u);
  hangs = false;
  published = "b";
  cluster.advance(1min);
  EXPECT_EQ(status_for(token_of('a')), 401u);
}

TEST_F(jwts, forged_tokens_cause_few_fetches) {
  for (int attempt = 0; attempt < 100; ++attempt) {
    EXPECT_EQ(status_for(token_of(static_cast<char>('b' + attempt % 20))), 401u);
    cluster.advance(100ms);
  }
  EXPECT_LE(fetches, 3);
}

TEST_F(jwts, known_keys_outlast_an_outage_without_delaying_requests) {
  EXPECT_EQ(status_for(token_of('a')), 200u);
  hangs = true;
  cluster.advance(6min);
  EXPECT_EQ(status_for(token_of('a')), 200u);
  for (int attempt = 0; attempt < 60; ++attempt) {
    EXPECT_EQ(cluster.node(1).await(request(token_of('a')).within(100ms)).status, 200u);
    cluster.advance(1s);
  }
  EXPECT_LE(fetches, 8);
  published = "ab";
  EXPECT_EQ(status_for(token_of('b')), 503u);
  hangs = false;
  cluster.advance(40s);
  EXPECT_EQ(status_for(token_of('b')), 200u);
}

TEST_F(jwts, a_configuration_that_cannot_be_trusted_is_not_used) {
  const auto correct = configuration;
  for (const json& change :
       {json{{"issuer", "https://evil.example"}}, json{{"jwks_uri", "http://login.example/keys"}}}) {
    configuration = correct;
    configuration.update(change);
    EXPECT_EQ(status_for(token_of('a')), 503u);
    cluster.advance(10s);
  }
}

TEST_F(jwts, one_provider_cannot_sign_for_another) {
  EXPECT_EQ(status_for(token_of('a')), 200u);
  EXPECT_NE(status_for(token_of('a', {{"iss", "https://other.example"}})), 200u);
}

TEST(identity_providers, unsafe_settings_keep_a_node_from_starting) {
  test_cluster cluster{1, {}};
  const std::vector<std::pair<std::vector<identity_provider>, string>> cases{
      {{{.issuer = issuer}}, "needs an audience"},
      {{{.issuer = "http://127.0.0.1.example", .audience = "a"}}, "https"},
      {{{.issuer = issuer, .audience = "a", .algorithms = {"HS256"}}}, "HS256"},
      {{{.issuer = issuer, .audience = "a"},
        {.issuer = "https://b", .audience = "a", .identity_prefix = "b:"}},
       "identity_prefix"}};
  for (const auto& listed : cases)
    EXPECT_THAT([&] { identity_providers(listed.first).prepare(cluster.node(1).services()); },
                testing::ThrowsMessage<std::invalid_argument>(HasSubstr(listed.second)));
  const auto node = cluster.node(1);
  EXPECT_THAT(error_sentence(node.try_await(verify_jwt(node.services(), "")).error()),
              HasSubstr("lacks the part identity_providers()"));
}

constexpr password_options cheap{.memory_bytes = 8 << 10, .passes = 1};

TEST(passwords, a_hash_is_salted_and_matches_only_its_password) {
  test_cluster cluster{1, {.parts = {password_hashing(cheap)}}};
  const auto node = cluster.node(1);
  const auto matches = [&](const string& password, const string& hash) {
    return node.await(verify_password(node.services(), password, hash));
  };
  const string password{"a\0b", 3};
  const auto hash = node.await(hash_password(node.services(), password));
  EXPECT_NE(hash, node.await(hash_password(node.services(), password)));
  EXPECT_TRUE(matches(password, hash));
  EXPECT_FALSE(matches("a", hash));
  EXPECT_FALSE(matches("", ""));
  EXPECT_FALSE(password_needs_rehash(hash, cheap));
  EXPECT_TRUE(password_needs_rehash(hash));
  // The reference implementation of Argon2 has made these two.
  EXPECT_TRUE(
      matches("correct horse", "$argon2id$v=19$m=32,t=1,p=4$Qv1OHvWveZ1/96ojdMKtaQ$Hd9cvn2/17VPAmLlbuSE5A"));
  EXPECT_TRUE(matches("pässword", "$argon2i$v=19$m=8,t=3,p=1$F5mztb4uWm+eK4s4DS16rg$QY683uNhDLOMH19art9zvw"));
  // Some libraries have longer digests, and another order of the parameters.
  EXPECT_TRUE(matches("long",
                      "$argon2id$v=19$m=8,p=1,t=1$ew6UnTpxNQsc7xFA9YzP0A$eISN5VxeMBZdFt84p8/935m0/"
                      "+0lfp0at4nD3xnw7zQ0u3c1d+E9xkB5M/oz/0calqPXCU2O3HM52fNKsjRyGw"));
  for (const string& other :
       {string{"$2b$12$abc"}, hash.substr(0, hash.size() - 23), hash + "$", string{"$argon2id$v=19$m=8"}})
    EXPECT_THAT(error_sentence(node.try_await(verify_password(node.services(), "a", other)).error()),
                HasSubstr("not a password hash"));
}

TEST(passwords, a_flood_is_refused_and_a_crashed_worker_returns) {
  auto options = cheap;
  options.threads = 1;
  options.waiting_max = 4;
  test_cluster cluster{1, {.parts = {password_hashing(options)}}};
  const auto node = cluster.node(1);
  const auto attempt = hash_password(node.services(), "a")
                           .then([](const string&) { return true; })
                           .otherwise([](const caf::error& error) {
                             EXPECT_EQ(outcome_of(error), request_outcome::not_done);
                             return false;
                           });
  EXPECT_EQ(std::ranges::count(node.await(when_all(std::vector(50, attempt))), true), 5);
  cluster.crash("n1/app/passwords/worker1");
  cluster.advance(1s);
  EXPECT_TRUE(node.await(attempt));
}

}  // namespace login_tests
