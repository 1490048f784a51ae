// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace bulwark::logins {

/// Holds the parts of a text such as `$argon2id$v=19$m=19456,t=2,p=1$SALT$DIGEST`.
struct stored_hash {
  /// Accepts the parameters in any order. Returns nothing unless libsodium can verify the hash.
  [[nodiscard]] static std::optional<stored_hash> parse(const std::string& text);

  /// Returns the text with the parameters in the order that libsodium expects.
  [[nodiscard]] std::string text() const;

  std::string algorithm = "argon2id";
  std::uint32_t memory_kib = 0, passes = 0, lanes = 0;
  std::string salt{}, digest{};  ///< These are in Base64.
};

}  // namespace bulwark::logins
