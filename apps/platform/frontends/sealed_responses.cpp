// SPDX-License-Identifier: BSD-3-Clause
#include "sealed_responses.hpp"

#include <openssl/evp.h>
#include <boost/algorithm/hex.hpp>

#include "bulwark/actors/byte_string.hpp"
#include "bulwark/parts/rest_endpoint.hpp"
#include "client_errors.hpp"
#include "json_text.hpp"
#include "url_text.hpp"

namespace bulwark::fronts {

namespace {

/// A sealed response is stored as an error, which is also right for a node that cannot open it.
constexpr unsigned sealed_status = 504;
constexpr std::string_view sealed_prefix =
    R"({"outcome":"unknown","error":"this key was answered before","sealed":")";
constexpr std::string_view sealed_suffix = R"("})";
constexpr int nonce_bytes = 12, tag_bytes = 16;

/// Any header may tell callers apart, except for those that vary with the attempt and its way to the node.
bool may_identify_caller(const std::string& name) {
  constexpr std::string_view prefixes =
      "accept b3 baggage cache-control cdn-loop cf-connecting-ip cf-ray connection content- date expect "
      "forwarded host idempotency-key keep-alive origin postman-token pragma priority referer sec- "
      "transfer-encoding user-agent via x-amz-cf-id x-azure-ref x-b3- x-datadog- x-envoy- x-forwarded-for "
      "x-forwarded-host x-forwarded-port x-forwarded-proto x-forwarded-server x-real-ip x-request-start "
      "x-timer x-varnish";
  for (auto rest = prefixes; !rest.empty();)
    if (name.starts_with(take_until(rest, ' '))) return false;
  constexpr std::array parts{"attempt", "client-ip", "correlation", "request-id",
                             "retry",   "timeout",   "trace"};
  return std::ranges::none_of(parts, [&](const char* part) { return name.contains(part); });
}

url_parameters credentials_in(const http_call& call) {
  const std::string authorization{call.headers.value_of("Authorization")};
  if (!call.identity.empty() && !authorization.empty()) return {{"authorization", authorization}};
  url_parameters fields;
  for (const auto& [name, value] : call.headers)
    if (auto lowered = ascii_lowercase(name); may_identify_caller(lowered))
      fields.emplace(std::move(lowered), value);
  return fields;
}

std::string derive_key(const std::string& idempotency_key, const url_parameters& fields) {
  auto material = "response seal " + idempotency_key + '\n';
  for (const auto& [name, value] : fields)
    for (const auto* text : {&name, &value})
      material.append(std::to_string(text->size())).append(" ").append(*text);
  return boost::algorithm::unhex(rest::token_digest(material));
}

/// Looks for what rest::new_token() returns.
bool contains_token(std::string_view text) {
  constexpr int token_digits = 64;
  int digits = 0;
  for (const unsigned char byte : text) {
    digits = std::isxdigit(byte) != 0 ? digits + 1 : 0;
    if (digits == token_digits) return true;
  }
  return false;
}

bool seems_secret(const http_answer& answer) {
  return contains_token(answer.body) || !answer.headers.value_of("Set-Cookie").empty() ||
         answer.headers.value_of("Cache-Control").find("no-store") != std::string_view::npos ||
         std::ranges::any_of(answer.headers,
                             [](const auto& header) { return contains_token(header.second); });
}

/// Runs AES-256-GCM in place on a nonce, a tag and the text. Returns false if the tag does not match.
bool apply_cipher(const std::string& key, std::string& box, bool encrypts) {
  const auto text_bytes = static_cast<int>(box.size()) - nonce_bytes - tag_bytes;
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&::EVP_CIPHER_CTX_free)> owner{::EVP_CIPHER_CTX_new(),
                                                                                ::EVP_CIPHER_CTX_free};
  auto* const cipher = owner.get();
  if (!cipher || text_bytes < 0) return false;
  auto* const nonce = reinterpret_cast<unsigned char*>(box.data());
  auto* const tag = nonce + nonce_bytes;
  auto* const text = tag + tag_bytes;
  int written = 0;
  return ::EVP_CipherInit_ex(cipher, ::EVP_aes_256_gcm(), nullptr,
                             reinterpret_cast<const unsigned char*>(key.data()), nonce,
                             encrypts ? 1 : 0) == 1 &&
         ::EVP_CipherUpdate(cipher, text, &written, text, text_bytes) == 1 &&
         (encrypts || ::EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_SET_TAG, tag_bytes, tag) == 1) &&
         ::EVP_CipherFinal_ex(cipher, text + text_bytes, &written) == 1 &&
         (!encrypts || ::EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_GET_TAG, tag_bytes, tag) == 1);
}

}  // namespace

response_seal::response_seal(const http_route& route, const http_call& call)
    : is_anonymous_{route.is_anonymous} {
  auto fields = credentials_in(call);
  const bool may_read_headers = route.access.scope == route_scope::own_rules || route.authorize;
  if (call.identity.empty() && may_read_headers && !fields.empty())
    caller_key_ = derive_key(call.idempotency_key, fields);
  fields.insert(call.query.begin(), call.query.end());
  const bool is_raw = route.respond && route.request_schema.is.index() == 0;
  fields.emplace("", is_raw ? call.raw_body : json_text_of(call.body));
  request_key_ = derive_key(call.idempotency_key, fields);
}

http_answer response_seal::seal(const http_answer& answer) const {
  const auto& key = is_anonymous_ || seems_secret(answer) ? request_key_ : caller_key_;
  if (key.empty()) return answer;
  auto box = boost::algorithm::unhex(rest::new_token()).substr(0, nonce_bytes + tag_bytes);
  box.append(std::to_string(answer.status)).append("\n");
  for (const auto& [name, value] : answer.headers) box.append(name).append(":").append(value).append("\n");
  box.append("\n").append(answer.body);
  if (!apply_cipher(key, box, true)) throw std::runtime_error{"OpenSSL cannot encrypt a response"};
  const auto encoded = from_json<std::string>(as_json(byte_string{std::move(box)}));
  return {sealed_status, std::string{sealed_prefix}.append(encoded).append(sealed_suffix)};
}

http_answer response_seal::open(const http_answer& stored) const {
  if (stored.status != sealed_status || !stored.body.starts_with(sealed_prefix)) return stored;
  const auto encoded = stored.body.substr(sealed_prefix.size(),
                                          stored.body.size() - sealed_prefix.size() - sealed_suffix.size());
  const auto sealed = from_json<byte_string>({encoded}).bytes;
  std::string box;
  const auto opens_with = [&](const std::string& key) {
    box = sealed;
    return !key.empty() && apply_cipher(key, box, false);
  };
  // A refusal would invite the client to repeat the write under another key.
  if (!opens_with(request_key_) && !opens_with(caller_key_))
    return error_answer(sealed_status, request_outcome::unknown,
                        {"this key was answered before, for a request with other headers or another body"},
                        "Idempotency-Key");
  auto text = std::string_view{box}.substr(nonce_bytes + tag_bytes);
  http_answer answer{static_cast<unsigned>(std::stoul(std::string{take_until(text, '\n')}))};
  for (auto line = take_until(text, '\n'); !line.empty(); line = take_until(text, '\n')) {
    const auto name = take_until(line, ':');
    answer.headers.emplace_back(name, line);
  }
  answer.body = text;
  return answer;
}

}  // namespace bulwark::fronts
