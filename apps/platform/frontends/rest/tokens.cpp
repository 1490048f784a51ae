// SPDX-License-Identifier: BSD-3-Clause
#include <openssl/sha.h>
#include <boost/algorithm/hex.hpp>

#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/parts/rest_endpoint.hpp"

namespace bulwark::rest {

std::string new_token() {
  std::string token;
  boost::algorithm::hex_lower(std::array{random_bits(), random_bits(), random_bits(), random_bits()},
                              std::back_inserter(token));
  return token;
}

std::string token_digest(std::string_view token) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  ::SHA256(reinterpret_cast<const unsigned char*>(token.data()), token.size(), digest.data());
  std::string text;
  boost::algorithm::hex_lower(digest, std::back_inserter(text));
  return text;
}

}  // namespace bulwark::rest
