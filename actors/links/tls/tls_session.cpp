// SPDX-License-Identifier: BSD-3-Clause
#include "tls_session.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstring>
#include <new>
#include <system_error>

namespace bulwark {

namespace {

/// More than a session has to say of itself, unless its peer asks for it without reading it.
constexpr std::size_t held_bytes_max = 1024;

tls_wire& wire_of(BIO* bio) { return *static_cast<tls_wire*>(BIO_get_data(bio)); }

std::ptrdiff_t send_now(const tls_wire& wire, const char* data, std::size_t size) {
  return ::send(wire.descriptor, data, size, MSG_NOSIGNAL);
}

/// What was held back goes first. False if some of it still is, or the connection is broken.
bool send_held(tls_wire& wire) {
  if (wire.held.empty()) return true;
  const auto sent = send_now(wire, wire.held.data(), wire.held.size());
  if (sent > 0) wire.held.erase(0, static_cast<std::size_t>(sent));
  if (sent >= 0) errno = EAGAIN;
  return wire.held.empty();
}

int bio_write(BIO* bio, const char* data, int size) {
  BIO_clear_retry_flags(bio);
  auto& wire = wire_of(bio);
  const auto length = static_cast<std::size_t>(size);
  const auto sent = send_held(wire) ? send_now(wire, data, length) : -1;
  if (sent >= 0) return static_cast<int>(sent);
  if (!is_passing(errno)) return -1;
  if (wire.may_hold && wire.held.size() + length <= held_bytes_max) {
    wire.held.append(data, length);
    return size;
  }
  BIO_set_retry_write(bio);
  return -1;
}

int bio_read(BIO* bio, char* data, int size) {
  BIO_clear_retry_flags(bio);
  const auto got = ::recv(wire_of(bio).descriptor, data, static_cast<std::size_t>(size), 0);
  if (got < 0 && is_passing(errno)) BIO_set_retry_read(bio);
  return static_cast<int>(got);
}

long bio_control(BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1 : 0; }

/// OpenSSL's own way to sockets raises SIGPIPE when a peer is gone, which ends a process that does not ignore
/// it; a library cannot ask for that.
const BIO_METHOD* quiet_socket() {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* const made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "quiet socket");
    if (made == nullptr) throw std::bad_alloc{};
    BIO_meth_set_write(made, bio_write);
    BIO_meth_set_read(made, bio_read);
    BIO_meth_set_ctrl(made, bio_control);
    return made;
  }();
  return method;
}

int length(std::size_t size) { return static_cast<int>(std::min<std::size_t>(size, INT_MAX)); }

}  // namespace

tls_session::tls_session(SSL_CTX& context, tcp_socket socket, role is, std::uint64_t records_per_key)
    : socket_{std::move(socket)},
      wire_{.descriptor = socket_.get()},
      ssl_{SSL_new(&context)},
      role_{is},
      records_per_key_{records_per_key} {
  BIO* const bio = BIO_new(quiet_socket());
  if (!ssl_ || bio == nullptr) throw std::bad_alloc{};
  BIO_set_data(bio, &wire_);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_.get(), bio, bio);
  if (is == role::dials)
    SSL_set_connect_state(ssl_.get());
  else
    SSL_set_accept_state(ssl_.get());
}

tls_progress tls_session::shake() {
  ERR_clear_error();
  if (!SSL_is_init_finished(ssl_.get())) {
    const auto progress = outcome_of(SSL_do_handshake(ssl_.get()));
    if (progress != tls_progress::done || role_ == role::listens) return progress;
  }
  if (role_ == role::listens) return tls_progress::done;
  // In TLS 1.3 the one that dials is finished before the other one has looked at its certificate. What comes
  // next is the refusal, or the first words of CAF.
  char first = 0;
  return outcome_of(SSL_peek(ssl_.get(), &first, 1));
}

tls_progress tls_session::read(void* into, std::size_t size, std::size_t& got) {
  got = 0;
  if (is_dismissed_->load(std::memory_order_relaxed)) {
    problem_ = "its certificate is not accepted any more";
    return tls_progress::failed;
  }
  ERR_clear_error();
  wire_.may_hold = true;  // to answer a peer that asks for a new key
  const int result = SSL_read(ssl_.get(), into, length(size));
  wire_.may_hold = false;
  if (result > 0) got = static_cast<std::size_t>(result);
  return outcome_of(result);
}

tls_progress tls_session::write(const void* from, std::size_t size, std::size_t& put) {
  put = 0;
  ERR_clear_error();
  if (!is_interrupted_ && records_ >= records_per_key_) renew_key();
  const int result = SSL_write(ssl_.get(), from, length(size));
  if (result > 0) put = static_cast<std::size_t>(result);
  records_ += put / SSL3_RT_MAX_PLAIN_LENGTH + 1;
  const auto progress = outcome_of(result);
  is_interrupted_ = progress != tls_progress::done;
  return progress;
}

/// The peer is told with what is written next. It need not do the same: it counts for itself.
void tls_session::renew_key() {
  if (SSL_key_update(ssl_.get(), SSL_KEY_UPDATE_NOT_REQUESTED) != 1) {
    ERR_clear_error();  // it was not the moment; the next write tries again
    return;
  }
  records_ = 0;
  wire_.may_hold = true;
  SSL_do_handshake(ssl_.get());
  wire_.may_hold = false;
}

std::size_t tls_session::pending() const { return static_cast<std::size_t>(SSL_pending(ssl_.get())); }

certificate_holder tls_session::peer() const {
  const x509_ptr certificate{SSL_get1_peer_certificate(ssl_.get())};
  return certificate ? holder_of(*certificate) : certificate_holder{};
}

tls_progress tls_session::outcome_of(int result) {
  if (result > 0) return tls_progress::done;
  const int system_error = errno;
  const int kind = SSL_get_error(ssl_.get(), result);
  if (kind == SSL_ERROR_WANT_READ) return tls_progress::wants_read;
  if (kind == SSL_ERROR_WANT_WRITE) return tls_progress::wants_write;
  errno = system_error;
  explain(kind);
  return tls_progress::failed;
}

void tls_session::explain(int kind) {
  const int system_error = errno;
  const auto code = ERR_peek_error();
  if (const auto verdict = SSL_get_verify_result(ssl_.get()); verdict != X509_V_OK) {
    problem_ = std::string{"its certificate failed verification: "} + X509_verify_cert_error_string(verdict);
  } else if (kind == SSL_ERROR_ZERO_RETURN || ERR_GET_REASON(code) == SSL_R_UNEXPECTED_EOF_WHILE_READING) {
    problem_ = "it closed the connection";
  } else if (code != 0) {
    const int reason = ERR_GET_REASON(code);
    const bool told_by_peer = reason > SSL_AD_REASON_OFFSET && reason <= SSL_AD_REASON_OFFSET + 255;
    const bool no_tls = reason == SSL_R_WRONG_VERSION_NUMBER || reason == SSL_R_HTTP_REQUEST ||
                        reason == SSL_R_PACKET_LENGTH_TOO_LONG || reason == SSL_R_UNEXPECTED_MESSAGE ||
                        reason == SSL_R_BAD_RECORD_TYPE;
    const char* const text = ERR_reason_error_string(code);
    problem_ = no_tls ? "it does not speak TLS" : text != nullptr ? text : "TLS failed";
    if (told_by_peer) problem_ = "it refused this node's certificate or settings: " + problem_;
  } else {
    problem_ = system_error != 0 ? std::generic_category().message(system_error) : "it closed the connection";
  }
  ERR_clear_error();
}

}  // namespace bulwark
