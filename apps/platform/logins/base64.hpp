// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <sodium.h>

#include <optional>
#include <string>
#include <string_view>

namespace bulwark::logins {

inline const unsigned char* bytes_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

/// Accepts only the one canonical spelling without padding, so that no token has a second valid form.
inline std::optional<std::string> from_base64url(std::string_view text) {
  std::string bytes(text.size(), '\0');
  std::size_t size = 0;
  // This version of libsodium takes some bytes above 127 for digits.
  for (const char digit : text)
    if (static_cast<unsigned char>(digit) > 127) return std::nullopt;
  if (::sodium_base642bin(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), text.data(),
                          text.size(), nullptr, &size, nullptr,
                          sodium_base64_VARIANT_URLSAFE_NO_PADDING) != 0)
    return std::nullopt;
  bytes.resize(size);
  return bytes;
}

inline std::string to_unpadded_base64(std::string_view bytes) {
  constexpr int variant = sodium_base64_VARIANT_ORIGINAL_NO_PADDING;
  std::string text(::sodium_base64_encoded_len(bytes.size(), variant), '\0');
  ::sodium_bin2base64(text.data(), text.size(), bytes_of(bytes), bytes.size(), variant);
  text.pop_back();
  return text;
}

}  // namespace bulwark::logins
