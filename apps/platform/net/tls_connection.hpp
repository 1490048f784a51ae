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

/// Nothing was sent, as who answers is not who was expected.
struct wrong_peer : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// A connection by TLS 1.3 for one line in each direction. Each function waits for at most `limit`, and
/// throws std::runtime_error that says why it has failed. Not thread-safe.
class tls_connection {
 public:
  static constexpr std::size_t bytes_max = 4u << 20;

  /// Shows the certificate of `own`, if that has one. The other end must have one from the authority of `own`
  /// or, if that has none, from the one whose key is `authority_key`; else it throws wrong_peer.
  static tls_connection dial(const peer_address& to, const tls_files& own, const std::string& authority_key,
                             std::chrono::milliseconds limit);
  /// Takes anybody.
  static tls_connection accept(unique_fd socket, const tls_files& own, std::chrono::milliseconds limit);

  /// Who holds the key that the other end has shown; empty if it has shown none.
  [[nodiscard]] certificate_holder peer() const;
  /// The authority stands behind its names.
  [[nodiscard]] bool is_vouched_for() const;
  [[nodiscard]] std::string own_host() const;
  [[nodiscard]] std::string peer_host() const;

  void send(const std::string& line, std::chrono::milliseconds limit);
  [[nodiscard]] std::string receive(std::chrono::milliseconds limit);

 private:
  struct impl;
  explicit tls_connection(std::shared_ptr<impl> made) : impl_{std::move(made)} {}

  std::shared_ptr<impl> impl_;
};

/// Why no connection to it can be made; empty if one can.
[[nodiscard]] std::string connection_error_for(const peer_address& where, std::chrono::milliseconds limit);

/// One for each address that its name has, up to 32; itself if there is none.
[[nodiscard]] std::vector<peer_address> each_address_of(const peer_address& where);

/// Reads "host:port", "[::1]:port", or a host alone, which gets `port`. Throws std::invalid_argument.
[[nodiscard]] peer_address parse_address(const std::string& text, std::uint16_t port = 0);

}  // namespace bulwark::cluster
