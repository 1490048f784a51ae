// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <stdexcept>

#include "frontends/client/gzip.hpp"
#include "frontends/client/parsed_url.hpp"
#include "frontends/json_text.hpp"
#include "frontends/rest/multipart_reader.hpp"
#include "frontends/url_text.hpp"
#include "logins/base64.hpp"
#include "logins/signed_token.hpp"
#include "logins/stored_hash.hpp"
#include "parts/schedules/cron.hpp"
#include "targets.hpp"

namespace bulwark::fuzz {
namespace {

using fronts::take_until;

std::string base64url(std::string_view bytes) {
  auto text = logins::to_unpadded_base64(bytes);
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return text;
}

const std::string rsa_key = R"("kty":"RSA","e":"AQAB","n":")" + base64url(std::string(256, '\xc1')) + '"';
// These are the base points of the two curves.
const std::string p256_key = R"("kty":"EC","crv":"P-256","x":"axfR8uEsQkf4vOblY6RA8ncDfYEt6zOg9KE5RdiYwpY",)"
                             R"("y":"T-NC4v4af5uO5-tKfA-eFivOM1drMV7Oy7ZAaDe_UfU")";
const std::string ed25519_key =
    R"("kty":"OKP","crv":"Ed25519","x":")" + base64url('X' + std::string(31, 'f')) + '"';

/// The lines are a provider's keys, and a token's header and claims. The rest is its signature.
void run_tokens(std::string_view bytes) {
  static_cast<void>(logins::signed_token::parse(bytes));
  std::vector<logins::signing_key> keys;
  try {
    keys = logins::read_key_set(read_json(take_until(bytes, '\n')));
  } catch (const json_mismatch&) {
    return;
  } catch (const std::runtime_error&) {
    return;
  }
  auto text = base64url(take_until(bytes, '\n')) + '.';
  text += base64url(take_until(bytes, '\n')) + '.';
  const auto token = logins::signed_token::parse(text + base64url(bytes));
  if (!token) return;
  static const identity_provider provider{.issuer = "https://id.example", .audience = "shop"};
  if (!token->check_rules(provider, 1000))
    expect(!token->claims(provider).subject.empty(), "it has a subject");
  static_cast<void>(token->is_signed_by_one_of(keys));  // A degenerate key may accept any signature.
  static const auto sound_keys = logins::read_key_set(
      read_json(R"({"keys":[{)" + rsa_key + "},{" + p256_key + "},{" + ed25519_key + "}]}"));
  expect(sound_keys.size() == 3 && !token->is_signed_by_one_of(sound_keys),
         "a token that nobody has signed is refused");
}

std::vector<std::string> tokens() {
  const auto example = [](const std::string& algorithm, const std::string& key, std::size_t signature_bytes) {
    return R"({"keys":[{"kid":"a","use":"sig","key_ops":["verify"],)" + key + "}]}\n" +
           R"({"kid":"a","alg":")" + algorithm + "\"}\n" +
           R"({"iss":"https://id.example","aud":["shop"],"sub":"ada","exp":2e9,"nbf":0})" + '\n' +
           std::string(signature_bytes, '\1');
  };
  return {example("RS256", rsa_key, 256), example("PS384", rsa_key, 256), example("ES256", p256_key, 64),
          example("EdDSA", ed25519_key, 64)};
}

void run_hashes(std::string_view bytes) {
  const auto hash = logins::stored_hash::parse(std::string{bytes});
  if (!hash) return;
  const auto again = logins::stored_hash::parse(hash->text());
  expect(again && again->text() == hash->text(), "a hash can be read in the form that libsodium gets");
}

std::vector<std::string> hashes() {
  const auto salt_and_digest = std::string(22, 'A') + '$' + std::string(43, 'Q');
  return {"$argon2id$v=19$m=19456,t=2,p=1$" + salt_and_digest,
          "$argon2i$v=19$p=4,t=3,m=65536$" + salt_and_digest};
}

void run_cron(std::string_view bytes) {
  const char* zone = bytes.size() % 2 == 0 ? "Europe/Berlin" : "Australia/Lord_Howe";
  std::optional<scheduling::cron> times;
  try {
    times.emplace(std::string{bytes}, zone);
  } catch (const std::invalid_argument&) {
    return;
  }
  // The clocks of one of the zones change within an hour after each of these times.
  for (std::int64_t time : {1'806'193'800, 1'824'942'600, 1'806'762'600, 1'822'489'200}) {
    for (int step = 0; step < 3; ++step) {
      const auto next = times->next_after(time);
      expect(next > time, "a schedule moves forward");
      expect(times->next_after(time + (next - time) / 2) == next, "it does not matter when one asks");
      time = next;
    }
  }
}

std::vector<std::string> cron_expressions() {
  return {"*/15 0-6/2 * jan,oct-dec ?", "0 30 2 L-3,1 * fri#2,1L", "@daily", "30 2 29 2 *", "45 * * * 0-7"};
}

/// Returns the file, or nothing if the body is refused.
std::optional<std::string> upload_in(std::string_view bytes, std::size_t piece) try {
  auto reader = bulwark::rest::multipart_reader::for_content_type(take_until(bytes, '\n'));
  if (!reader) return std::nullopt;
  std::string content;
  for (std::size_t first = 0; first < bytes.size(); first += piece)
    content += reader->take(bytes.substr(first, piece));
  reader->finish();
  expect(reader->file()->name.find('/') == std::string::npos, "the name of a file has no directory");
  return reader->file()->name + '\n' + reader->file()->content_type + '\n' + content;
} catch (const json_mismatch&) {
  return std::nullopt;
}

void run_uploads(std::string_view bytes) {
  expect(upload_in(bytes, 1) == upload_in(bytes, bytes.size() + 1), "it does not matter how bytes are cut");
}

std::vector<std::string> uploads() {
  return {
      "multipart/form-data; boundary=\"b\"\nignored\r\n--b\r\nContent-Disposition: form-data; name=a\r\n\r\n"
      "1\r\n--b \r\nContent-Disposition: form-data; name=\"f\"; filename=\"c:\\\\d/e.txt\"\r\n"
      "Content-Type: text/plain\r\n\r\none\r\n--a\r\n--b--\r\n"};
}

std::optional<fronts::parsed_url> url_in(std::string_view text) try {
  return fronts::parsed_url{text};
} catch (const std::invalid_argument&) {
  return std::nullopt;
}

void run_urls(std::string_view bytes) {
  expect(fronts::percent_decode(fronts::percent_encode(bytes, fronts::is_unreserved), true) == bytes,
         "encoded text stays the same");
  const auto url = url_in(bytes);
  if (!url) return;
  expect((url->authority + url->target).find_first_of(" \r\n") == std::string::npos,
         "a URL cannot add a field to a request");
  const auto again = url_in(url->origin() + url->target);
  expect(again && again->host == url->host && again->port == url->port && again->target == url->target,
         "a redirect to the same place goes there");
}

std::vector<std::string> urls() {
  return {"https://shop.example:8443/a%20b/../c?d=e+f#g", "HTTP://[::1]?a", "http://192.0.2.1", "HTTP"};
}

void run_gzip(std::string_view bytes) try {
  constexpr std::size_t bytes_max = 100'000;
  expect(fronts::gunzip(std::string{bytes}, bytes_max).size() <= bytes_max, "the result is bounded");
} catch (const std::runtime_error&) {
}

std::vector<std::string> gzip_data() {
  using namespace std::string_literals;
  const auto letter_a = "\x1f\x8b\x08\0\0\0\0\0\0\x03\x4b\x04\0\x43\xbe\xb7\xe8\x01\0\0\0"s;
  return {letter_a, letter_a + letter_a};
}

}  // namespace

std::vector<target> text_targets() {
  return {{"tokens", run_tokens, tokens, 1000},
          {"hashes", run_hashes, hashes},
          {"cron", run_cron, cron_expressions, 500},
          {"uploads", run_uploads, uploads, 1000},
          {"urls", run_urls, urls},
          {"gzip", run_gzip, gzip_data}};
}

}  // namespace bulwark::fuzz
