// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <openssl/types.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "bulwark/actors/json_value.hpp"

namespace bulwark::logins {

/// Describes a value of a token's `alg`, by RFC 7518 and RFC 8037.
struct signature_algorithm {
  std::string_view name;
  std::string_view key_type;  ///< This is "RSA", or the name of a curve.
  const char* digest;         ///< This is null for EdDSA.
  bool uses_pss = false;
};

/// Returns null for `none`, for algorithms with a shared secret, and for unknown ones.
[[nodiscard]] const signature_algorithm* find_algorithm(std::string_view name);

/// A public key of an identity provider, from a JSON Web Key (RFC 7517).
struct signing_key {
  [[nodiscard]] bool suits(const signature_algorithm& wanted) const;
  /// @pre suits(method)
  [[nodiscard]] bool has_signed(std::string_view text, std::string_view signature,
                                const signature_algorithm& method) const;

  std::string id;         ///< It may be empty.
  std::string algorithm;  ///< Unless this is empty, the key is valid only for it.
  std::string type;
  std::shared_ptr<EVP_PKEY> key;
};

/// Skips the keys that cannot verify signatures, or are too weak. Throws std::runtime_error if the document
/// is no key set.
[[nodiscard]] std::vector<signing_key> read_key_set(const json_value& document);

/// Returns whether the value is this string, or a list that contains it.
[[nodiscard]] bool is_or_contains(const json_value& value, std::string_view text);

}  // namespace bulwark::logins
