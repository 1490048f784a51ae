// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include "bulwark/actors/certificates.hpp"
#include "bulwark/actors/core/peer_address.hpp"
#include "bulwark/cluster/unique_fd.hpp"

namespace bulwark::cluster {

/// Reports that the server is not the expected one. No data has been sent to it.
struct wrong_peer : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Exchanges one line in each direction over TLS 1.3. Each function waits for at most `timeout`, and throws
/// std::runtime_error with the cause if it fails. The class is not thread-safe.
class tls_connection {
 public:
  static constexpr std::size_t bytes_max = 4u << 20;

  /// Connects, and presents the certificate in `own` if there is one. The server's certificate must come from
  /// the CA in `own` or, if `own` has no CA, from the CA whose key has the fingerprint `authority_key`.
  /// Throws wrong_peer otherwise.
  static tls_connection dial(const peer_address& address, const tls_files& own,
                             const std::string& authority_key, std::chrono::milliseconds timeout);
  /// Accepts any client, with or without a certificate. The caller must authorize it.
  static tls_connection accept(unique_fd socket, const tls_files& own, std::chrono::milliseconds timeout);

  /// Returns the names and the key of the peer's certificate. They are empty if it has presented none.
  [[nodiscard]] certificate_holder peer() const;
  /// Returns whether the CA has certified the peer's names.
  [[nodiscard]] bool is_vouched_for() const;
  [[nodiscard]] std::string own_host() const;
  [[nodiscard]] std::string peer_host() const;

  void send(const std::string& line, std::chrono::milliseconds timeout);
  [[nodiscard]] std::string receive(std::chrono::milliseconds timeout);

 private:
  struct impl;
  explicit tls_connection(std::shared_ptr<impl> state) : impl_{std::move(state)} {}

  std::shared_ptr<impl> impl_;
};

/// Tries a TCP connection. Returns the error, or an empty string on success.
[[nodiscard]] std::string connection_error_for(const peer_address& address,
                                               std::chrono::milliseconds timeout);

/// Resolves the host to at most 32 addresses. Returns the argument itself if it cannot be resolved.
[[nodiscard]] std::vector<peer_address> each_address_of(const peer_address& address);

/// Parses "host:port", "[::1]:port", or a bare host, which gets `port`. Throws std::invalid_argument.
[[nodiscard]] peer_address parse_address(const std::string& text, std::uint16_t port = 0);

}  // namespace bulwark::cluster
