// SPDX-License-Identifier: BSD-3-Clause
#include <openssl/rand.h>
#include <openssl/sha.h>

#include <array>
#include <charconv>
#include <stdexcept>

#include "bulwark/actors/certificates.hpp"
#include "certificate_pem.hpp"

namespace bulwark {

namespace {

std::string first_128_bits(const std::array<unsigned char, SHA256_DIGEST_LENGTH>& bytes) {
  std::string text;
  for (std::size_t digit = 0; digit < 32; ++digit)
    text += "0123456789abcdef"[bytes[digit / 2] >> (digit % 2 == 0 ? 4 : 0) & 15];
  return text;
}

}  // namespace

std::uint32_t node_named(std::string_view name, std::string_view cluster) {
  std::uint32_t number = 0;
  if (name.starts_with('n')) std::from_chars(name.data() + 1, name.data() + name.size(), number);
  return name == certificate_name(number, cluster) ? number : 0;
}

certificate_holder holder_of(const X509& certificate) {
  const auto* key = X509_get0_pubkey_bitstr(&certificate);
  return {names_in(certificate), fingerprint_of({reinterpret_cast<const char*>(ASN1_STRING_get0_data(key)),
                                                 static_cast<std::size_t>(ASN1_STRING_length(key))})};
}

certificate_holder read_holder(const std::filesystem::path& file) {
  return holder_of(*read_pem_certificates(file, "a certificate").front());
}

std::string fingerprint_of(std::string_view bytes) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  if (!SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), digest.data()))
    throw std::runtime_error{"cannot compute SHA-256: " + openssl_problem()};
  return first_128_bits(digest);
}

std::string draw_secret() {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> random_bytes{};
  if (RAND_bytes(random_bytes.data(), SHA256_DIGEST_LENGTH) != 1)
    throw std::runtime_error{"cannot generate random numbers: " + openssl_problem()};
  return first_128_bits(random_bytes);
}

}  // namespace bulwark
