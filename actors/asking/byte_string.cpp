// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/byte_string.hpp"

#include <openssl/evp.h>
#include <algorithm>

namespace bulwark {

json_value json_converter<byte_string>::write(const byte_string& value) {
  std::string text((value.bytes.size() + 2) / 3 * 4 + 1, '\0');
  text.resize(::EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                                reinterpret_cast<const unsigned char*>(value.bytes.data()),
                                static_cast<int>(value.bytes.size())));
  return {std::move(text)};
}

byte_string json_converter<byte_string>::read(const json_value& json) {
  auto text = detail::expect_json<std::string>(json, "a string in Base64");
  std::ranges::replace(text, '-', '+');
  std::ranges::replace(text, '_', '/');
  const auto digits = text.find_last_not_of('=') + 1;
  text.resize((text.size() + 3) / 4 * 4, '=');
  byte_string result{std::string(text.size(), '\0')};
  ::EVP_DecodeBlock(reinterpret_cast<unsigned char*>(result.bytes.data()),
                    reinterpret_cast<const unsigned char*>(text.data()), static_cast<int>(text.size()));
  result.bytes.resize(digits * 3 / 4);
  // OpenSSL tolerates some damage, which encoding the result again reveals.
  if (std::get<std::string>(write(result).is) != text) throw json_mismatch{"expected a string in Base64"};
  return result;
}

json_value json_converter<byte_string>::schema() {
  return detail::schema_with("string", {{"contentEncoding", {std::string{"base64"}}}});
}

}  // namespace bulwark
