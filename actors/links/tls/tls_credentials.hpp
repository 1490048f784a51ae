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

/// How both ends speak TLS. Does not judge the files. Throws std::runtime_error.
[[nodiscard]] ssl_context_ptr make_tls_context(const tls_files& files);

struct tls_credentials_options {
  /// Of the wall, by which certificates end.
  std::function<std::chrono::system_clock::time_point()> date = std::chrono::system_clock::now;
  node_warnings* warnings = &process_warnings();
};

/// A node's certificate, key and authorities, as its files have them at the moment: new ones are taken up for
/// the next handshake. Files that do not fit, such as a certificate whose key is not there yet, leave those
/// of before in use; if that lasts, somebody is told, as before a certificate ends.
///
/// Thread-safe.
class tls_credentials {
 public:
  using context_ptr = std::shared_ptr<SSL_CTX>;

  /// Errors: throws std::runtime_error; see problem_with().
  tls_credentials(tls_files files, std::string name, tls_credentials_options options = {});
  /// These for ever.
  explicit tls_credentials(ssl_context_ptr context);
  ~tls_credentials();
  tls_credentials(const tls_credentials&) = delete;
  tls_credentials& operator=(const tls_credentials&) = delete;

  /// For a handshake that begins now.
  [[nodiscard]] context_ptr context(instant now);
  /// To be called now and then, each second or so: files may change, and certificates end, while nobody
  /// connects.
  void look_after(instant now);

 private:
  using digest = std::array<unsigned char, 32>;

  void check_files(instant now);
  /// Returns why not.
  [[nodiscard]] std::string take_up();
  void judge_age(instant now);
  void complain(node_warning what, instant now);

  const tls_files files_;
  const std::string name_;
  const tls_credentials_options options_;

  std::mutex mutex_;  ///< guards all below
  context_ptr context_;
  std::vector<certificate_span> chain_;
  std::string stamps_;  ///< of the files when they were last read
  digest taken_{};      ///< of what is in use
  instant read_at_{};
  std::optional<instant> misfit_since_;
  instant aged_at_{};
  complaint_log complaints_{std::chrono::hours{24}};
};

}  // namespace bulwark
