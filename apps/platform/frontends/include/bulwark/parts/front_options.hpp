// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/actors/json_style.hpp"
#include "bulwark/actors/later.hpp"

namespace bulwark {

class services;
struct http_request;

/// Controls how the HTTP frontend stores idempotency keys. Keyed services and jobs have their own options.
struct idempotency_options {
  duration retention = std::chrono::hours{24};
  /// New keys are rejected once the stored keys and responses reach this size.
  std::uint64_t bytes_max = 1u << 30;
};

/// Configures a frontend. The first seven fields are also node options, such as `--http-port` and
/// `--lines-base-port`.
struct front_options {
  std::uint16_t port = 0;  ///< If this is 0, `base_port` applies.
  /// Node N listens on this port plus N. If both ports are 0, the frontend is disabled.
  std::uint16_t base_port = 0;
  /// The frontend listens on this IP address. A non-loopback address requires `token_file`, `tls_ca` or
  /// `authenticate`.
  std::string host = "127.0.0.1";
  /// This file holds the token that clients must send: 16 to 1024 printable ASCII characters without spaces.
  std::string token_file{};
  /// This PEM file holds the server certificate. Together with `tls_key`, it enables TLS.
  std::string tls_cert{};
  std::string tls_key{};
  std::string tls_ca{};  ///< Clients must present a certificate from the CA in this PEM file.
  std::size_t connections_max = 16'384;
  std::size_t request_bytes_max = 1u << 20;  ///< Limits one body or one line.
  /// Limits the memory of all requests that are being read or handled, and of responses that are not read
  /// yet.
  std::size_t buffered_bytes_max = 256u << 20;
  duration answer_limit = std::chrono::seconds{10};
  /// A connection is closed if no complete request arrives within this time.
  duration idle_limit = std::chrono::minutes{5};
  idempotency_options idempotency{};
  /// Lets clients send a new JSON field before all nodes know it. A misspelt field then goes unnoticed, too.
  bool ignores_unknown_fields = false;
  /// Lists, separated by commas, the public DNS names under which clients may reach the port of an HTTP
  /// frontend that has neither a token nor TLS.
  std::string allowed_hosts{};

  // The remaining fields apply only to an HTTP frontend.

  /// Pages of these origins, such as "https://shop.example", may call the frontend. "*" allows all, without
  /// cookies.
  std::vector<std::string> origins{};
  /// Runs before each route that is not anonymous, and yields the caller's identity. An empty identity gets
  /// status 401. It must not block.
  std::function<later<std::string>(const services&, const http_request&)> authenticate{};
  /// A request that has begun gets status 408 unless it is complete within this time, plus a second for each
  /// 4 KiB of its body.
  duration read_timeout = std::chrono::seconds{10};
  /// With `authenticate`, an event stream ends after half to all of this time, so that its client is checked
  /// again.
  duration stream_lifetime = std::chrono::hours{1};
  json_style json{};  ///< This applies to requests, responses, events and the OpenAPI document.
};

}  // namespace bulwark
