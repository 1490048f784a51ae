// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <openssl/ssl.h>

#include <array>
#include <cstdint>
#include <filesystem>
#include <memory>

#include "bulwark/actors/certificates.hpp"

/// This header is internal and is not installed. It loads the OpenSSL contexts of all TLS ports and clients.
namespace bulwark {

using tls_context_ptr = std::unique_ptr<SSL_CTX, void (*)(SSL_CTX*)>;

enum class tls_peer_check : std::uint8_t {
  none,      ///< The peer is not asked for a certificate.
  deferred,  ///< The handshake succeeds with any certificate or none. The caller must check the result.
  required,  ///< The handshake fails unless the peer has a certificate from the CA.
};

struct tls_settings {
  int version_min = TLS1_3_VERSION;
  tls_peer_check peer_check = tls_peer_check::required;
  /// A resumed session skips the peer check, so it would outlive a change of the CA.
  bool resumes_sessions = false;
  /// Reads the files by the rules of problem_with(): all three must be regular files, and a certificate in
  /// the CA file is trusted only if it is a CA's or self-signed.
  bool uses_node_file_rules = false;
};

/// Loads a context for either end of a connection. The certificate with its key and the CA are optional. The
/// CA may be an intermediate one without its root. Throws std::runtime_error that names the unusable file.
[[nodiscard]] tls_context_ptr load_tls_context(const tls_files& files, const tls_settings& settings);

/// Holds a context, and reloads it when the modification time of a file changes. It is not thread-safe.
class reloading_tls_context {
 public:
  /// Selects when a failed reload is attempted again.
  enum class retry : std::uint8_t { on_next_call, on_next_change };

  /// Throws like load_tls_context().
  reloading_tls_context(tls_files files, const tls_settings& settings, retry policy);

  /// Throws like load_tls_context(). The previous context then stays in use.
  void reload_if_changed();

  [[nodiscard]] const std::shared_ptr<SSL_CTX>& current() const noexcept { return context_; }

 private:
  using file_times = std::array<std::filesystem::file_time_type, 3>;

  [[nodiscard]] file_times modification_times() const;

  tls_files files_;
  tls_settings settings_;
  retry retry_;
  file_times known_times_;  ///< These are read before the files, so a concurrent change is not missed.
  std::shared_ptr<SSL_CTX> context_;
};

}  // namespace bulwark
