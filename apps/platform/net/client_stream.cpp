// SPDX-License-Identifier: BSD-3-Clause
#include "client_stream.hpp"

#include <netinet/tcp.h>
#include <openssl/x509v3.h>

#include <boost/asio/ssl/stream.hpp>
#include <new>

namespace bulwark::net {

namespace ssl = boost::asio::ssl;

struct client_stream::session {
  session(tcp::socket& socket, SSL_CTX& context) : stream{socket, new_handle(context)} {}

  /// The stream owns the handle, which keeps the context alive after a reload.
  static SSL* new_handle(SSL_CTX& context) {
    auto* const handle = ::SSL_new(&context);
    if (!handle) throw std::bad_alloc{};
    return handle;
  }

  ssl::stream<tcp::socket&> stream;
  bool was_truncated = false;
};

void client_stream::limit_unsent_bytes() {
  constexpr int unsent_bytes_max = 64 << 10;
  ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent_bytes_max,
               sizeof unsent_bytes_max);
}

void client_stream::begin_tls(SSL_CTX& context, completion_handler handler) {
  tls_ = std::make_shared<session>(socket, context);
  tls_->stream.async_handshake(ssl::stream_base::server, std::move(handler));
}

void client_stream::connect_tls(SSL_CTX& context, const std::string& host, completion_handler handler) {
  tls_ = std::make_shared<session>(socket, context);
  auto* const handle = tls_->stream.native_handle();
  const bool is_address = ::X509_VERIFY_PARAM_set1_ip_asc(::SSL_get0_param(handle), host.c_str()) == 1;
  ::SSL_set_hostflags(handle, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT | X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  auto name = host;
  if (!is_address &&
      (::SSL_set1_host(handle, host.c_str()) != 1 ||
       ::SSL_ctrl(handle, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, name.data()) != 1))
    return handler(boost::asio::error::invalid_argument);
  tls_->stream.async_handshake(ssl::stream_base::client, std::move(handler));
}

std::string client_stream::certificate_problem() const {
  const auto result = ::SSL_get_verify_result(tls_->stream.native_handle());
  return result == X509_V_OK ? "" : ::X509_verify_cert_error_string(result);
}

bool client_stream::was_truncated() const { return tls_ && tls_->was_truncated; }

void client_stream::end_tls(completion_handler handler) { tls_->stream.async_shutdown(std::move(handler)); }

/// Many clients close without a TLS close notification. That is safe to treat as a normal end of input,
/// because requests have their own framing.
void client_stream::read_tls(boost::asio::mutable_buffer destination, transfer_handler handler) {
  tls_->stream.async_read_some(destination, [tls = tls_, handler = std::move(handler)](
                                                boost::system::error_code error, std::size_t bytes) {
    tls->was_truncated = error == ssl::error::stream_truncated;
    handler(error == ssl::error::stream_truncated ? boost::asio::error::eof : error, bytes);
  });
}

void client_stream::write_tls(boost::asio::const_buffer source, transfer_handler handler) {
  tls_->stream.async_write_some(
      source, [tls = tls_, handler = std::move(handler)](boost::system::error_code error, std::size_t bytes) {
        handler(error, bytes);
      });
}

}  // namespace bulwark::net
