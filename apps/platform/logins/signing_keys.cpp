// SPDX-License-Identifier: BSD-3-Clause
// OpenSSL does all cryptography. This file only translates the encodings of keys and signatures.
#include "signing_keys.hpp"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>

#include <array>

#include "base64.hpp"
#include "frontends/json_text.hpp"

namespace bulwark::logins {

namespace {

constexpr std::size_t keys_max = 256;
constexpr int rsa_bits_min = 2048, rsa_bits_max = 8192;

constexpr auto algorithms = std::to_array<signature_algorithm>({{"RS256", "RSA", "SHA256"},
                                                                {"RS384", "RSA", "SHA384"},
                                                                {"RS512", "RSA", "SHA512"},
                                                                {"PS256", "RSA", "SHA256", true},
                                                                {"PS384", "RSA", "SHA384", true},
                                                                {"PS512", "RSA", "SHA512", true},
                                                                {"ES256", "P-256", "SHA256"},
                                                                {"ES384", "P-384", "SHA384"},
                                                                {"ES512", "P-521", "SHA512"},
                                                                {"EdDSA", "Ed25519", nullptr},
                                                                {"Ed25519", "Ed25519", nullptr}});

template <class T>
auto owned(T* pointer, void (*release)(T*)) {
  if (!pointer) throw std::bad_alloc{};
  return std::unique_ptr<T, void (*)(T*)>{pointer, release};
}

auto number_from(std::string_view bytes) {
  return owned(::BN_bin2bn(bytes_of(bytes), static_cast<int>(bytes.size()), nullptr), ::BN_free);
}

/// Returns the size of a coordinate, or 0 for any other type of key.
std::size_t coordinate_bytes(std::string_view curve) {
  if (curve == "P-256") return 32;
  if (curve == "P-384") return 48;
  return curve == "P-521" ? 66 : 0;
}

/// Some providers pad their keys, although the standard forbids it.
std::string bytes_member(const json_value& key, std::string_view name) {
  const auto text = text_member(key, name);
  return from_base64url(text.substr(0, text.find('='))).value_or("");
}

EVP_PKEY* key_from(const char* type, OSSL_PARAM_BLD* builder) {
  const auto parameters = owned(::OSSL_PARAM_BLD_to_param(builder), ::OSSL_PARAM_free);
  const auto context = owned(::EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr), ::EVP_PKEY_CTX_free);
  EVP_PKEY* key = nullptr;
  if (::EVP_PKEY_fromdata_init(context.get()) == 1)
    ::EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get());
  return key;
}

EVP_PKEY* rsa_key(const json_value& source) {
  const auto modulus = number_from(bytes_member(source, "n")),
             exponent = number_from(bytes_member(source, "e"));
  const int bits = ::BN_num_bits(modulus.get());
  if (bits < rsa_bits_min || bits > rsa_bits_max || ::BN_num_bits(exponent.get()) < 2) return nullptr;
  const auto builder = owned(::OSSL_PARAM_BLD_new(), ::OSSL_PARAM_BLD_free);
  ::OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get());
  ::OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get());
  return key_from("RSA", builder.get());
}

EVP_PKEY* curve_key(const json_value& source, const std::string& curve) {
  const auto size = coordinate_bytes(curve);
  std::string point = "\x04";  // This marks an uncompressed point.
  for (const auto* name : {"x", "y"}) {
    const auto coordinate = bytes_member(source, name);
    if (coordinate.empty() || coordinate.size() > size) return nullptr;
    point.append(size - coordinate.size(), '\0') += coordinate;  // Some libraries drop leading zeros.
  }
  const auto builder = owned(::OSSL_PARAM_BLD_new(), ::OSSL_PARAM_BLD_free);
  ::OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.c_str(), 0);
  ::OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size());
  return key_from("EC", builder.get());
}

signing_key read_key(const json_value& source) {
  const auto family = text_member(source, "kty");
  signing_key result{text_member(source, "kid"), text_member(source, "alg"),
                     family == "RSA" ? family : text_member(source, "crv"), nullptr};
  EVP_PKEY* key = nullptr;
  if (family == "RSA") {
    key = rsa_key(source);
  } else if (family == "EC") {
    key = curve_key(source, result.type);
  } else if (family == "OKP" && result.type == "Ed25519") {
    const auto point = bytes_member(source, "x");
    key = ::EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, bytes_of(point), point.size());
  }
  result.key.reset(key, ::EVP_PKEY_free);
  ::ERR_clear_error();  // A later TLS call on this thread would take the errors for its own.
  return result;
}

bool is_for_signatures(const json_value& key) {
  const auto* use = detail::find_member(key, "use");
  const auto* operations = detail::find_member(key, "key_ops");
  return (!use || is_or_contains(*use, "sig")) && (!operations || is_or_contains(*operations, "verify"));
}

/// A token has the two numbers of an ECDSA signature side by side, but OpenSSL expects DER.
std::string der_signature(std::string_view numbers) {
  const auto signature = owned(::ECDSA_SIG_new(), ::ECDSA_SIG_free);
  auto first = number_from(numbers.substr(0, numbers.size() / 2));
  auto second = number_from(numbers.substr(numbers.size() / 2));
  ::ECDSA_SIG_set0(signature.get(), first.release(), second.release());
  std::string der(static_cast<std::size_t>(std::max(0, ::i2d_ECDSA_SIG(signature.get(), nullptr))), '\0');
  auto* out = reinterpret_cast<unsigned char*>(der.data());
  if (!der.empty()) ::i2d_ECDSA_SIG(signature.get(), &out);
  return der;
}

}  // namespace

const signature_algorithm* find_algorithm(std::string_view name) {
  const auto* found = std::ranges::find(algorithms, name, &signature_algorithm::name);
  return found == algorithms.end() ? nullptr : found;
}

bool signing_key::suits(const signature_algorithm& wanted) const {
  return type == wanted.key_type && (algorithm.empty() || algorithm == wanted.name);
}

bool signing_key::has_signed(std::string_view text, std::string_view signature,
                             const signature_algorithm& method) const {
  std::string encoded{signature};
  if (const auto size = coordinate_bytes(type); size > 0) {
    if (signature.size() != 2 * size) return false;
    encoded = der_signature(signature);
  }
  const auto digest = owned(::EVP_MD_CTX_new(), ::EVP_MD_CTX_free);
  EVP_PKEY_CTX* context = nullptr;
  bool is_valid = ::EVP_DigestVerifyInit_ex(digest.get(), &context, method.digest, nullptr, nullptr,
                                            key.get(), nullptr) == 1;
  if (is_valid && method.uses_pss)
    is_valid = ::EVP_PKEY_CTX_set_rsa_padding(context, RSA_PKCS1_PSS_PADDING) == 1 &&
               ::EVP_PKEY_CTX_set_rsa_pss_saltlen(context, RSA_PSS_SALTLEN_DIGEST) == 1;
  is_valid = is_valid && ::EVP_DigestVerify(digest.get(), bytes_of(encoded), encoded.size(), bytes_of(text),
                                            text.size()) == 1;
  ::ERR_clear_error();
  return is_valid;
}

std::vector<signing_key> read_key_set(const json_value& document) {
  const auto* member = detail::find_member(document, "keys");
  const auto* listed = member ? std::get_if<json_value::list>(&member->is) : nullptr;
  if (!listed) throw std::runtime_error{"the response has no list \"keys\""};
  if (listed->size() > keys_max)
    throw std::runtime_error{"the response has more than " + std::to_string(keys_max) + " keys"};
  std::vector<signing_key> keys;
  for (const auto& source : *listed) {
    if (!is_for_signatures(source)) continue;
    if (auto key = read_key(source); key.key) keys.push_back(std::move(key));
  }
  return keys;
}

bool is_or_contains(const json_value& value, std::string_view text) {
  const auto is_text = [text](const json_value& element) {
    const auto* held = std::get_if<std::string>(&element.is);
    return held && *held == text;
  };
  const auto* list = std::get_if<json_value::list>(&value.is);
  return list ? std::ranges::any_of(*list, is_text) : is_text(value);
}

}  // namespace bulwark::logins
