// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <openssl/ssl.h>

#include <array>
#include <filesystem>
#include <memory>
#include <mutex>

#include "bulwark/actors/core/time.hpp"
#include "channel.hpp"

namespace bulwark::kv {

/// TLS between the connections of a port and their sinks. Thread-safe.
class tls_clients {
 public:
  /// Throws std::invalid_argument that says what is wrong with which file.
  tls_clients(std::filesystem::path certificate, std::filesystem::path key);

  /// `plain` gets what the client means, and a channel that encrypts. Files that have changed are read anew,
  /// at most once a second; if they make no sense, those of before go on.
  [[nodiscard]] std::unique_ptr<client_sink> in_front_of(std::unique_ptr<client_sink> plain);

 private:
  using file_times = std::array<std::filesystem::file_time_type, 2>;

  [[nodiscard]] file_times times_now() const;
  [[nodiscard]] std::shared_ptr<SSL_CTX> read() const;

  const std::filesystem::path certificate_, key_;
  std::mutex mutex_;
  file_times read_at_;
  std::shared_ptr<SSL_CTX> context_;
  instant looks_at_{};
};

}  // namespace bulwark::kv
