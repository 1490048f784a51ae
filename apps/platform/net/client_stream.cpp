// SPDX-License-Identifier: BSD-3-Clause
#include "client_stream.hpp"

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
};

void client_stream::begin_tls(SSL_CTX& context, completion_handler handler) {
  tls_ = std::make_shared<session>(socket, context);
  tls_->stream.async_handshake(ssl::stream_base::server, std::move(handler));
}

void client_stream::end_tls(completion_handler handler) { tls_->stream.async_shutdown(std::move(handler)); }

/// Many clients close without a TLS close notification. That is safe to treat as a normal end of input,
/// because requests have their own framing.
void client_stream::read_tls(boost::asio::mutable_buffer destination, transfer_handler handler) {
  tls_->stream.async_read_some(
      destination, [handler = std::move(handler)](boost::system::error_code error, std::size_t bytes) {
        handler(error == ssl::error::stream_truncated ? boost::asio::error::eof : error, bytes);
      });
}

void client_stream::write_tls(boost::asio::const_buffer source, transfer_handler handler) {
  tls_->stream.async_write_some(source, std::move(handler));
}

}  // namespace bulwark::net
