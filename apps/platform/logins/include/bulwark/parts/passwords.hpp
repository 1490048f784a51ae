// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "bulwark/actors/later.hpp"
#include "bulwark/consensus/application_part.hpp"

namespace bulwark {

/// Sets the cost of Argon2id. The defaults are those that OWASP recommends. In a test, use the lowest values.
struct password_options {
  std::size_t memory_bytes = 19u << 20;  ///< One hash needs this much memory, from 8 KiB to 4 GiB.
  std::uint32_t passes = 2;              ///< A hash passes over its memory this often, at least once.
  std::uint32_t threads = 2;             ///< Each node computes this many hashes at a time, from 1 to 64.
  std::size_t waiting_max = 64;          ///< If more requests than this wait, others fail as `not_done`.
};

/// Returns the part that hashes passwords, on threads of its own. Passwords never leave their node. The node
/// does not start if an option is invalid. See docs/logins.md.
[[nodiscard]] application_part password_hashing(const password_options& options = {});

/// Yields a salted hash that is safe to store, in the usual text form `$argon2id$v=19$m=…`.
later<std::string> hash_password(const services& names, std::string password);

/// Yields whether the password matches the hash. For an unknown user, pass an empty hash: the result is
/// false, but takes as long as any other. It fails if the text is not a hash of Argon2id or Argon2i.
later<bool> verify_password(const services& names, std::string password, std::string hash);

/// Returns whether the hash has another cost than these options. If so, hash the password again at its next
/// successful login.
[[nodiscard]] bool password_needs_rehash(const std::string& hash, const password_options& options = {});

}  // namespace bulwark
