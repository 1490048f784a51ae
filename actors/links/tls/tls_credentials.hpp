// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "bulwark/actors/certificates.hpp"
#include "bulwark/actors/core/complaint_log.hpp"
#include "bulwark/actors/core/time.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "certificate_verdict.hpp"
#include "openssl_ptr.hpp"

namespace bulwark {

/// Loads the context for both ends of a link, without the checks of problem_with(). Throws
/// std::runtime_error.
[[nodiscard]] ssl_context_ptr make_tls_context(const tls_files& files);

struct tls_credentials_options {
  /// Reads the wall clock, against which certificates expire.
  std::function<std::chrono::system_clock::time_point()> date = std::chrono::system_clock::now;
  node_warnings* warnings = &process_warnings();
};

/// Holds a node's certificate, key and CAs, and reloads changed files for the next handshake. If the new
/// files are unusable, such as a certificate whose key has not arrived yet, the previous ones stay in use. A
/// warning is raised if that persists, and also before a certificate expires.
///
/// The class is thread-safe.
class tls_credentials {
 public:
  using context_ptr = std::shared_ptr<SSL_CTX>;

  /// Throws std::runtime_error if the files are unusable. See problem_with().
  tls_credentials(tls_files files, std::string name, tls_credentials_options options = {});
  /// Uses a fixed context, which is never reloaded.
  explicit tls_credentials(ssl_context_ptr context);
  ~tls_credentials();
  tls_credentials(const tls_credentials&) = delete;
  tls_credentials& operator=(const tls_credentials&) = delete;

  /// Returns the context for a new handshake.
  [[nodiscard]] context_ptr context(instant now);
  /// Call this about once per second, because files can change and certificates can expire while no peer
  /// connects.
  void look_after(instant now);

 private:
  using digest = std::array<unsigned char, 32>;

  void check_files(instant now);
  /// Returns the error, or an empty string on success.
  [[nodiscard]] std::string reload();
  void check_expiry(instant now);
  void raise_warning(node_warning warning, instant now);

  const tls_files files_;
  const std::string name_;
  const tls_credentials_options options_;

  std::mutex mutex_;  ///< Guards all members below.
  context_ptr context_;
  std::vector<certificate_span> chain_;
  std::string stamps_;      ///< Holds the metadata of the files when they were last read.
  digest loaded_digest_{};  ///< Identifies the file contents that are in use.
  instant read_at_{};
  std::optional<instant> unusable_since_;
  instant expiry_checked_at_{};
  complaint_log log_limiter_{std::chrono::hours{24}};
};

}  // namespace bulwark
