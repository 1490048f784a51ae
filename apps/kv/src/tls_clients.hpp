// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <memory>
#include <mutex>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/actors/tls_context.hpp"
#include "channel.hpp"

namespace bulwark::kv {

/// Terminates TLS between the connections of a port and their sinks. It is thread-safe.
class tls_clients {
 public:
  /// Throws std::invalid_argument that names the unusable file and the cause.
  tls_clients(std::filesystem::path certificate, std::filesystem::path key);

  /// Wraps `plain`, which then receives decrypted input and a channel that encrypts. Changed files are
  /// reloaded, at most once per second. If they are unusable, the previous certificate stays in use.
  [[nodiscard]] std::unique_ptr<client_sink> in_front_of(std::unique_ptr<client_sink> plain);

 private:
  std::mutex mutex_;
  reloading_tls_context context_;
  instant next_reload_check_{};
};

}  // namespace bulwark::kv
