// SPDX-License-Identifier: BSD-3-Clause
#include "digests.hpp"

#include <openssl/evp.h>
#include <openssl/rand.h>

#include <boost/algorithm/hex.hpp>
#include <vector>

#include "bulwark/actors/core/invariant.hpp"

namespace bulwark::kv {

namespace {

std::string hex_digits_of(const std::vector<unsigned char>& bytes) {
  std::string digits;
  boost::algorithm::hex_lower(bytes.begin(), bytes.end(), std::back_inserter(digits));
  return digits;
}

std::string digest_of(std::string_view text, const EVP_MD* algorithm) {
  std::vector<unsigned char> bytes(static_cast<std::size_t>(EVP_MD_get_size(algorithm)));
  BULWARK_INVARIANT(EVP_Digest(text.data(), text.size(), bytes.data(), nullptr, algorithm, nullptr) == 1);
  return hex_digits_of(bytes);
}

}  // namespace

std::string sha1_of(std::string_view text) { return digest_of(text, EVP_sha1()); }
std::string sha256_of(std::string_view text) { return digest_of(text, EVP_sha256()); }

std::string random_digits(std::size_t count) {
  std::vector<unsigned char> bytes(count / 2 + 1);
  BULWARK_INVARIANT(RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) == 1);
  return hex_digits_of(bytes).substr(0, count);
}

}  // namespace bulwark::kv
