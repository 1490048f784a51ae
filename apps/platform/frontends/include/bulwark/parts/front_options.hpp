// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

#include "bulwark/actors/core/time.hpp"

namespace bulwark {

/// How the HTTP frontend remembers idempotency keys. Keyed services and jobs have their own options.
struct idempotency_options {
  duration retention = std::chrono::hours{24};
  std::uint64_t bytes_max =
      1u << 30;  ///< Once the keys and their answers take this much, new keys are refused.
};

/// Of a way in for clients. Nodes take the first seven as options, too: `--http-port`, `--lines-base-port` …
struct front_options {
  std::uint16_t port = 0;          ///< 0: see base_port
  std::uint16_t base_port = 0;     ///< node N listens at this plus N. With neither, the front is off
  std::string host = "127.0.0.1";  ///< an IP address; if other machines reach it, a token or tls_ca is needed
  std::string token_file{};        ///< holds what clients must show: 16 to 1024 letters, digits and the like
  std::string tls_cert{};          ///< file in PEM; with it and the next, clients speak TLS
  std::string tls_key{};
  std::string tls_ca{};  ///< file in PEM; clients must show a certificate that this authority has issued
  std::size_t connections_max = 16'384;
  std::size_t request_bytes_max = 1u << 20;     ///< of a body, or a line
  std::size_t buffered_bytes_max = 256u << 20;  ///< of all requests that are being read or handled
  duration answer_limit = std::chrono::seconds{10};
  duration idle_limit = std::chrono::minutes{5};  ///< a connection that brings no whole request is closed
  idempotency_options idempotency{};
  /// Lets clients send a new JSON field before all nodes know it. A misspelt field then goes unnoticed, too.
  bool ignores_unknown_fields = false;
  /// Public DNS names, with commas, under which an HTTP frontend without a token or TLS is served at its own
  /// port.
  std::string allowed_hosts{};
};

}  // namespace bulwark
