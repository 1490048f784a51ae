// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "bulwark/actors/certificates.hpp"
#include "links/tcp/tcp_dial.hpp"
#include "openssl_ptr.hpp"

namespace bulwark {

enum class tls_progress : std::uint8_t { done, wants_read, wants_write, failed };

/// How a session reaches its socket. OpenSSL neither reads nor writes before it has said what it has to say
/// of itself, such as that a key is new; two ends that wait with it for each other to read would wait for
/// ever.
struct tls_wire {
  int descriptor;         ///< of the socket, also when that is somebody else's
  std::string held{};     ///< what the socket did not take; goes before anything else
  bool may_hold = false;  ///< what is written now is of that kind, and the session goes on
};

/// One end of a TLS connection over a socket that does not block. Each end renews the key by which it writes
/// before that has encrypted too much. Not thread-safe; may be handed from thread to thread.
class tls_session {
 public:
  enum class role : std::uint8_t { dials, listens };

  /// Written by one key. RFC 8446, section 5.5, allows 2^24.5 for AES-GCM, and more for ChaCha20-Poly1305.
  static constexpr std::uint64_t records_per_key_max = 1ull << 24;

  /// Throws std::bad_alloc.
  tls_session(SSL_CTX& context, tcp_socket socket, role is,
              std::uint64_t records_per_key = records_per_key_max);
  tls_session(const tls_session&) = delete;
  tls_session& operator=(const tls_session&) = delete;

  /// A step of the handshake. Done: the peer's certificate holds, and for the one that dials also that the
  /// peer took this one's: it has begun to talk.
  tls_progress shake();
  /// Up to `size` bytes; `got` is 0 unless done.
  tls_progress read(void* into, std::size_t size, std::size_t& got);
  tls_progress write(const void* from, std::size_t size, std::size_t& put);
  /// Bytes that are here and can be read without the socket.
  [[nodiscard]] std::size_t pending() const;

  /// What the peer's certificate names it; after the handshake.
  [[nodiscard]] certificate_holder peer() const;
  /// Why the last step failed, for people.
  [[nodiscard]] const std::string& problem() const { return problem_; }

  /// Any thread may set it: then nothing more is read.
  [[nodiscard]] std::weak_ptr<std::atomic<bool>> dismissal() const { return is_dismissed_; }

  [[nodiscard]] const tcp_socket& socket() const { return socket_; }
  /// Somebody else closes the descriptor from now on, after the last step.
  [[nodiscard]] int release_socket() { return socket_.release(); }

 private:
  tls_progress outcome_of(int result);
  void explain(int kind);
  void renew_key();

  tcp_socket socket_;
  tls_wire wire_;
  ssl_ptr ssl_;
  role role_;
  std::uint64_t records_per_key_;
  std::uint64_t records_ = 0;    ///< written by the present key, at most
  bool is_interrupted_ = false;  ///< the last write has to be made again before anything else is written
  std::string problem_;
  const std::shared_ptr<std::atomic<bool>> is_dismissed_ = std::make_shared<std::atomic<bool>>(false);
};

}  // namespace bulwark
